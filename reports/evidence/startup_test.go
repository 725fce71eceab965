package evidence

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheErrorOfAToolOrAScriptIsQuotedAndNotTheEndOfTheLog(t *testing.T) {
	for _, failure := range []string{"Error: unable to perform an operation on node 'rabbit@b'.", "/start.sh: line 3: join: not found"} {
		log := filepath.Join(t.TempDir(), "broker-1.log")
		if err := os.WriteFile(log, []byte("starting\n"+failure+"\n"+strings.Repeat("usage\n", 9)), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := StartupLines(log); got[0] != failure {
			t.Errorf("got %q", got)
		}
	}
}
