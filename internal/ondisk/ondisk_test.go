package ondisk

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestOnlyMessagesCountAsMessages(t *testing.T) {
	const message = "PSTL\x01\x0cproducer-1-7"
	encrypted := make([]byte, 200)
	_, _ = rand.NewChaCha8([32]byte{}).Read(encrypted) // it never fails
	var payload []byte
	for i := range 2 * window {
		payload = append(payload, ' '+byte(i*7%95))
	}
	for _, c := range []struct {
		name, content string
		want          Content
	}{
		{"a process id", "4711\n", OtherFiles},
		{"a log with ids and checksums", strings.Repeat("INFO [main] stored producer-1-7, sum "+hex.EncodeToString(encrypted)+"\n", 50), OtherFiles},
		{"an unused journal", strings.Repeat("\x00", 3*chunk), OtherFiles},
		{"a message", "header" + message, Messages},
		{"a message across two chunks", strings.Repeat("\x00", chunk-2) + message + strings.Repeat("\x00", chunk), Messages},
		{"base64", `{"body": "` + base64.StdEncoding.EncodeToString([]byte(message)), Messages},
		{"hex", hex.EncodeToString([]byte(message)), Messages},
		{"a payload without its mark", "\x00\x01key" + string(payload), Messages},
		{"a log with a token", "INFO token " + base64.StdEncoding.EncodeToString(encrypted) + "\n", OtherFiles},
		{"encrypted", "header" + string(encrypted), Messages},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "file"), []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := Survey(dir, time.Time{}); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
		if got := Survey(dir, time.Now().Add(time.Hour)); got != Nothing {
			t.Errorf("%s, written during the setup: got %d", c.name, got)
		}
	}
}

func TestGapsNameTheBrokersWithoutMessages(t *testing.T) {
	var losses Losses
	check := func(want string) {
		t.Helper()
		got := ""
		for _, g := range losses.Gaps([]string{"a", "b"}, "") {
			got += fmt.Sprintf("%s: %.23s", g.Name, g.Reason)
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check("")
	losses.Add("a", OtherFiles)
	losses.Add("a store", Messages)
	check(GapNoMessages + ": the power loss of a was")
	losses.Add("b", Messages)
	check("power-loss-of-some-brokers: the power loss of a was")
	losses.Add("a", Messages)
	losses.Add("a", Nothing)
	check("")
}
