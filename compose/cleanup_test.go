package compose

import (
	"fmt"
	"net/http"
	"path"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/docker/docker/client"
)

// lateEngine is a mock engine. The run "ours" has a volume, which a container uses that is listed only
// from some time on. Another run has a container too.
type lateEngine struct {
	listedFrom time.Time
	removed    []string
}

func (e *lateEngine) serve(w http.ResponseWriter, r *http.Request) {
	name := path.Base(r.URL.Path)
	exists := func(name string) bool { return !slices.Contains(e.removed, name) }
	switch {
	case r.Method == http.MethodDelete && name == "data" && exists("late"):
		http.Error(w, "volume is in use", http.StatusConflict)
	case r.Method == http.MethodDelete:
		e.removed = append(e.removed, name)
	case path.Base(path.Dir(r.URL.Path)) == "containers" && exists("late") && time.Now().After(e.listedFrom):
		fmt.Fprintf(w, `[{"Names":["/late"],"Labels":{%q:"ours"}}, {"Names":["/other"],"Labels":{%[1]q:"theirs"}}]`, labelRun)
	case name == "volumes" && exists("data"):
		fmt.Fprintf(w, `{"Volumes":[{"Name":"data","Labels":{%q:"ours"}}]}`, labelRun)
	default:
		fmt.Fprint(w, "null")
	}
}

func connectToLateEngine(t *testing.T) (*connection, *lateEngine) {
	t.Helper()
	mock := &lateEngine{listedFrom: time.Now().Add(time.Second)}
	api, err := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: handlerTransport{mock.serve}}))
	if err != nil {
		t.Fatal(err)
	}
	return &connection{engine: &Engine{api: api}}, mock
}

func TestAContainerThatAppearsDuringTheRemovalIsRemovedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, mock := connectToLateEngine(t)
		if err := c.removeRun(runObjects{run: "ours"}); err != nil {
			t.Error(err)
		}
		if want := []string{"late", "data"}; !slices.Equal(mock.removed, want) {
			t.Errorf("removed %v, want %v", mock.removed, want)
		}
		if took := time.Since(mock.listedFrom); took > time.Second {
			t.Errorf("the removal took another %v", took)
		}
	})
}

func TestANewObjectProlongsTheWaitForAbandonedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := connectToLateEngine(t)
		began := time.Now()
		c.awaitAbandoned(runObjects{run: "ours"})
		if got, want := time.Since(began), 2*abandonedQuiet; got != want {
			t.Errorf("waited %v, want %v", got, want)
		}
	})
}
