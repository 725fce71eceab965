package command

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"pestle/internal/cli"
)

// A broker of release 0.9.0 takes a missing keep_unfinished for false, and never shows false.
func TestKeepUnfinishedIsSentExplicitly(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, x := range []struct{ stored, line, file, want string }{
		{`null`, "retention t --max-age 1h", "", `{"keep_unfinished":true,"max_age":"1h"}`},
		{`{"ttl":"1h"}`, "retention t --max-bytes 9", "", `{"keep_unfinished":true,"max_bytes":9,"ttl":"1h"}`},
		{`null`, "retention t --max-age 1h --keep-unfinished=false", "", `{"keep_unfinished":false,"max_age":"1h"}`},
		{`{"max_age":"2h"}`, "retention t --max-age 1h", "", `{"keep_unfinished":false,"max_age":"1h"}`},
		{`{"max_age":"2h"}`, "retention t --reset --max-age 1h", "", `{"keep_unfinished":true,"max_age":"1h"}`},
		{`{"max_age":"2h"}`, "retention t --max-age 0s", "", `{"max_age":"0s"}`},
		{`null`, "apply topics.yaml", "max_age: 1h", `{"keep_unfinished":true,"max_age":"1h"}`},
		{`null`, "apply topics.yaml", "max_age: 1h, keep_unfinished: false", `{"keep_unfinished":false,"max_age":"1h"}`},
		{`null`, "apply topics.yaml", "ttl: 1h", `{"ttl":"1h"}`},
	} {
		if err := os.WriteFile("topics.yaml", []byte("topics: [{name: t, retention: {"+x.file+"}}]"), 0o600); err != nil {
			t.Fatal(err)
		}
		var sent []byte
		old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				sent, _ = io.ReadAll(r.Body)
			}
			fmt.Fprintf(w, `{"retention":%s}`, x.stored)
		}))
		runLine(t, cli.ExitPass, "", "topic %s --http %s", x.line, old.Listener.Addr())
		old.Close()
		if !strings.Contains(string(sent), x.want) {
			t.Errorf("topic %s (stored %s, file %q) sent %s, want %s", x.line, x.stored, x.file, sent, x.want)
		}
	}
}
