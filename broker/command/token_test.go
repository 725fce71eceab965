package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/access"
)

func TestTokensAreCreatedListedAndRevoked(t *testing.T) {
	file := filepath.Join(t.TempDir(), "access.list")
	t.Setenv("PESTLE_ACCESS_FILE", "")
	wantCommand(t, 64, "--access-file or PESTLE_ACCESS_FILE", "token", "list")
	t.Setenv("PESTLE_ACCESS_FILE", file)
	wantCommand(t, 2, "no such file", "token", "revoke", "ci")
	wantCommand(t, 64, "say what the token may do", "token", "create", "ci")
	wantCommand(t, 64, "write publish:TOPIC", "token", "create", "ci", "--allow", "publish")
	wantCommand(t, 64, "must have 1 to", "token", "create", "c i", "--allow", "metrics")

	var created struct{ Token string }
	out := wantCommand(t, 0, `"allow":["publish,read:orders*","metrics"]`, "token", "create", "ci", "--allow", "publish,read:orders*", "--allow", "metrics", "--json")
	if err := json.Unmarshal([]byte(out), &created); err != nil {
		t.Fatal(err)
	}
	wantCommand(t, 2, "exists already", "token", "create", "ci", "--allow", "metrics")
	wantCommand(t, 0, "token  ci    never    publish,read:orders* metrics\n", "token", "list")
	guard, err := (&accessFlags{access.Config{File: file}}).open(t.Context(), "", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if who, err := guard.Identify(t.Context(), access.Credentials{Secret: created.Token}); err != nil || who.Name != "ci" {
		t.Errorf("the new token is %v, %v", who, err)
	}
	text, _ := os.ReadFile(file)
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 || strings.Contains(string(text), created.Token) {
		t.Errorf("the file is readable by others or holds the token: %v, %v\n%s", info, err, text)
	}
	wantCommand(t, 2, "there is no token named (a token, not shown)", "token", "revoke", created.Token)
	wantCommand(t, 0, "removed token ci", "token", "revoke", "ci")
	wantCommand(t, 0, `{"entries":[]}`, "token", "list", "--json")
}

func TestTokenLifetimes(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"90m": "2030-01-01T01:30:00Z", "31d": "2030-02-01T00:00:00Z", "2031-01-01T01:00:00+01:00": "2031-01-01T00:00:00Z",
		"30": "", "0d": "", "-1h": "", "2029-01-01T00:00:00Z": "", "soon": "",
	} {
		if at, err := parseExpiry(text, now); (err == nil) != (want != "") || err == nil && at.Format(time.RFC3339) != want {
			t.Errorf("%s: got %v, %v, want %q", text, at, err, want)
		}
	}
}

func TestCommandsSendTheirToken(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"message": "UNAUTHORIZED", "detail": "got [%s]"}`, r.Header.Get("Authorization"))
	}))
	defer node.Close()
	dir := t.TempDir()
	file := filepath.Join(dir, "token")
	if err := os.WriteFile(file, []byte("\ufefffrom-file\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{{"topic", "delete", "t"}, {"cluster", "status"}, {"broker", "backup", filepath.Join(dir, "backup")}} {
		for _, c := range []struct{ token, tokenFile, flag, want string }{
			{"", "", "--json", "got []"},
			{"from-env", "", "--json", "got [Bearer from-env]"},
			{"", file, "--json", "got [Bearer from-file]"},
			{"", file, "--token=from-flag", "got [Bearer from-flag]"},
			{"from-env", "", "--token-file=" + file, "got [Bearer from-file]"},
			{"from-env", file, "--json", "not both"},
			{"", "", "--token-file=" + os.DevNull, "is empty"},
		} {
			t.Setenv("PESTLE_TOKEN", c.token)
			t.Setenv("PESTLE_TOKEN_FILE", c.tokenFile)
			if code, out := executeLine(t, append(command, "--http", node.Listener.Addr().String(), c.flag)...); code == 0 || !strings.Contains(out, c.want) {
				t.Errorf("%s with %+v: exit code %d and %s", command, c, code, out)
			}
		}
	}
}

func TestRepeatedRevocationChecksTheClusterThatLacksTheToken(t *testing.T) {
	t.Setenv("PESTLE_ACCESS_FILE", "")
	has := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{}`) }))
	defer has.Close()
	for _, c := range []struct {
		rules string
		code  int
		want  string
	}{
		{`{"entries": [{"kind": "token", "name": "ops", "source": "file"}]}`, 0, "revoked token ci"},
		{`{"entries": [{"kind": "token", "name": "ci", "source": "file"}]}`, 3, "may not be in force"},
		{`{"unconfirmed_nodes": [3]}`, 3, "may not be in force"},
	} {
		lacks := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodDelete {
				http.Error(w, `{"message": "RULE_NOT_FOUND"}`, http.StatusNotFound)
				return
			}
			fmt.Fprint(w, c.rules)
		}))
		wantCommand(t, c.code, c.want, "token", "revoke", "ci", "--http", lacks.Listener.Addr().String(), "--http", has.Listener.Addr().String())
		lacks.Close()
	}
}
