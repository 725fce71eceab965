package ondisk

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/internal/ondisk/marks"
)

func TestOnlyMessagesCountAsMessages(t *testing.T) {
	const message = "PSTL\x01\x0cproducer-1-7"
	encrypted := make([]byte, 200)
	_, _ = rand.NewChaCha8([32]byte{}).Read(encrypted) // it never fails
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	var payload []byte
	for i := range 2 * marks.Window {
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
		{"base64 of a message after a header", "body" + encode("try-1\n"+message+"x"), Messages},
		{"base64 in base64", encode("try-12\n" + encode(message)), Messages},
		{"a file format's magic", "PSTLJRNL\x01\x00", OtherFiles},
		{"a message after that magic", "PSTLJRNL" + message, Messages},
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

func TestTheLatestMessagesAreFoundOutsideTheSkippedDirectories(t *testing.T) {
	root, began := t.TempDir(), time.Unix(1000, 0)
	for age, name := range []string{"log", "skipped/queue", "store/queue", "store/older", "image"} {
		content, path := "PSTL\x01\x0cproducer-1-7", filepath.Join(root, name)
		if name == "log" {
			content = "started"
		}
		written := began.Add(time.Duration(4-age) * time.Second)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600), os.Chtimes(path, written, written)); err != nil {
			t.Fatal(err)
		}
	}
	if got := LatestMessages(root, began, root+"/skipped"); got != root+"/store/queue" {
		t.Errorf("got %q", got)
	}
	if got := LatestMessages(root, began, root+"/skipped", root+"/store"); got != "" {
		t.Errorf("got %q, which is too old", got)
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

func TestAScanFollowsAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var scan Scan
	if got := scan.Update(path); got != Nothing {
		t.Errorf("a missing file: got %d", got)
	}
	for i, step := range []struct {
		name, content string
		want          Content
	}{
		{"an empty file", "", Nothing},
		{"allocated space", strings.Repeat("\x00", 8), Nothing},
		{"a header in that space", "head\x00\x00PS", OtherFiles},
		{"a mark that is completed", "head\x00\x00PSTL\x01", Messages},
		{"a truncation", "", Messages},
	} {
		changed := time.Unix(int64(i), 0)
		if err := errors.Join(os.WriteFile(path, []byte(step.content), 0o600), os.Chtimes(path, changed, changed)); err != nil {
			t.Fatal(err)
		}
		if got := scan.Update(path); got != step.want {
			t.Errorf("%s: got %d, want %d", step.name, got, step.want)
		}
	}
}
