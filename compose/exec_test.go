package compose

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"testing"

	"github.com/docker/docker/client"
)

func TestAPauseThatMeetsAnExitIsNoError(t *testing.T) {
	for _, exits := range []bool{true, false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch call := path.Base(r.URL.Path); {
			case call == "pause":
				http.Error(w, "cannot pause a stopped container", http.StatusInternalServerError)
			case call == "wait" && !exits:
				http.Error(w, "no exit", http.StatusInternalServerError)
			default:
				fmt.Fprint(w, `{"OSType": "linux", "State": {"Running": true}}`)
			}
		}))
		t.Cleanup(server.Close)
		e, err := open(t.Context(), defaultContext, client.WithHost("tcp://"+server.Listener.Addr().String()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = e.Close() })

		p := &process{engine: e, name: "broker-1", id: "broker", up: make(chan struct{})}
		close(p.up)
		err = p.freeze(t.Context(), true)
		if err == nil || errors.Is(err, os.ErrProcessDone) != exits {
			t.Errorf("the container exits: %v, and the pause returns %v", exits, err)
		}
	}
}
