package compose

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/docker/docker/client"
)

// handlerTransport serves HTTP requests in memory, so that a test can use a fake clock.
type handlerTransport struct{ http.HandlerFunc }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

// stubbornEngine returns a mock engine with one container, which disappears only after it
// has been removed the given number of times.
func stubbornEngine(t *testing.T, removals int) *Engine {
	t.Helper()
	api, err := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: handlerTransport{func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case r.Method == http.MethodDelete:
			removals--
		case strings.HasSuffix(path, "/containers/json") && removals > 0:
			fmt.Fprintf(w, `[{"Names":["/broker-1"],"Labels":{%q:"run-1"}}]`, labelRun)
		case strings.HasSuffix(path, "/volumes"):
			fmt.Fprint(w, `{}`)
		default:
			fmt.Fprint(w, `[]`)
		}
	}}}))
	if err != nil {
		t.Fatal(err)
	}
	return &Engine{api: api}
}

func TestClearReportsObjectsThatRemain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := func(Run) bool { return true }
		cleared, err := stubbornEngine(t, rounds).Clear(t.Context(), all)
		if err != nil || wordsOf(cleared) != "run-1: 1 container" {
			t.Errorf("the last attempt succeeds: removed %q, error %v", wordsOf(cleared), err)
		}
		if _, err := stubbornEngine(t, rounds+1).Clear(t.Context(), all); err == nil || !strings.Contains(err.Error(), "run-1: 1 container") {
			t.Errorf("a container remains: error %v, want one that names its run", err)
		}
	})
}
