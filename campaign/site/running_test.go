package site_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/campaign/stored"
	"pestle/reports/page/pagetest"
)

func TestACampaignRunsForAsLongAsItHoldsItsLock(t *testing.T) {
	folder := t.TempDir()
	records := filepath.Join(folder, "tonight", stored.ResultsName)
	write(t, records, identity+ran(t, 1, false))
	longAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(records, longAgo, longAgo); err != nil {
		t.Fatal(err)
	}
	status, err := json.Marshal(stored.Status{At: longAgo, Total: 9, Left: 150 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(folder, "tonight", "status.json"), string(status))
	lock, err := os.Open(records)
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	server := open(t, folder, "")
	has := func(want string) {
		t.Helper()
		if text := pagetest.Text(fetch(t, server.URL+"/", http.StatusOK)); !strings.Contains(text, want) {
			t.Errorf("%q is not in the page:\n%s", want, text)
		}
	}
	has("tonight is running")
	has("1 of 9 finished about 1 h 30 min left")
	lock.Close()
	has("interrupted")
	has("1 of 9 planned runs finished")
}
