package compose

import (
	"archive/tar"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/docker/docker/client"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/run/driver"
	"pestle/scenarios"
)

// rootlessEngine imitates a rootless engine without control groups, which has 65,536 subordinate
// ids. It records the owner and the mode of each file that it stores.
func rootlessEngine(t *testing.T, stored map[string]string) *Engine {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/pause"):
			http.Error(w, "cannot pause: no cgroup", http.StatusInternalServerError)
		case strings.HasSuffix(r.URL.Path, "/containers/pestle--service-db/json"):
			fmt.Fprint(w, `{"Config": {"User": "70:71"}}`)
		case r.Method == http.MethodPut:
			files := tar.NewReader(r.Body)
			for h, err := files.Next(); err == nil; h, err = files.Next() {
				if max(h.Uid, h.Gid) > 65536 {
					http.Error(w, "lchown: invalid argument", http.StatusInternalServerError)
					return
				}
				stored[h.Name] = fmt.Sprintf("%d:%d %o", h.Uid, h.Gid, h.Mode)
			}
			_, _ = io.Copy(io.Discard, r.Body)
		default:
			fmt.Fprint(w, `{"OSType": "linux", "CgroupDriver": "none", "SecurityOptions": ["name=rootless"]}`)
		}
	}))
	t.Cleanup(server.Close)
	e, err := open(t.Context(), defaultContext, client.WithHost("tcp://"+server.Listener.Addr().String()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

// modelWithKey returns the copy of a project whose service db binds the file key in dir.
func modelWithKey(t *testing.T, dir string) *stack.Model {
	t.Helper()
	const scenario = `{name: test, compose: {files: [compose.yaml]}, target: {kind: redis, running: [{service: queue, address: "queue:6379"}]}}`
	s, err := scenarios.Parse(filepath.Join(dir, "stack.yaml"), []byte(scenario), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	source, _ := json.Marshal(filepath.Join(dir, "key"))
	project, err := stack.Parse(*plan.Compose, fmt.Appendf(nil, `{"services": {"queue": {"image": "queue"},
		"db": {"image": "db", "volumes": [{"type": "bind", "source": %s, "target": "/key"}]}}}`, source))
	if err != nil {
		t.Fatal(err)
	}
	private, err := project.Isolate(plan)
	if err != nil {
		t.Fatal(err)
	}
	return private.Rewrite(stack.Site{Name: "copy"})
}

func TestARootlessEngineCanStoreTheBoundFiles(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("elsewhere the engine is in a virtual machine")
	}
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	if err := os.WriteFile(key, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	stored := map[string]string{}
	r := launcher{connection: connection{engine: rootlessEngine(t, stored)}}
	check := func(want string) {
		t.Helper()
		if err := r.upload(t.Context(), modelWithKey(t, dir)); err != nil {
			t.Fatal(err)
		}
		if stored["key"] != want {
			t.Errorf("the engine has %v, want %s", stored, want)
		}
	}
	check("0:0 600")
	if os.Chown(key, 2_000_000_000, 2_000_000_000) == nil { // only root can
		check("65534:65534 600")
	}
}

func TestOnMacOSABoundFileBelongsToTheContainersUser(t *testing.T) {
	e := rootlessEngine(t, nil)
	view := e.viewOfBinds("darwin", func(container string) stack.Account { return e.accountIn(t.Context(), container) })
	h := tar.Header{Uid: 501, Gid: 20, Mode: 0o600}
	view([]string{"pestle--service-db"})(&h)
	if got := fmt.Sprintf("%d:%d %o", h.Uid, h.Gid, h.Mode); got != "70:71 600" {
		t.Errorf("the file has %s", got)
	}
}

func TestAnEngineWithoutControlGroupsLeavesOutPauses(t *testing.T) {
	const why = "no control groups"
	e := rootlessEngine(t, nil)

	doctor := mockHost()
	doctor.engine = e
	if k := doctor.judgeKind(faults.Pause); k.OK || !strings.Contains(k.Why, why) {
		t.Errorf("the diagnosis is %+v", k)
	}

	said := ""
	r := launcher{connection: connection{engine: e}}
	r.Plan.Faults = []faults.Fault{{Kind: faults.Pause}}
	r.Progress = func(line string) { said = line }
	r.warnOfPauses()
	if !strings.Contains(said, why) {
		t.Errorf("before the run, the launcher says %q", said)
	}

	h := newProjectHost(newPodGroup(Options{}), assignment{})
	h.engine = e
	h.services = []*service{newService(stack.Unit{Process: "broker-1"}, &pod{process: process{engine: e}})}
	defer h.fail(context.Canceled)
	if err := h.Signal("broker-1", syscall.SIGSTOP); !errors.Is(err, driver.ErrNoEffect) {
		t.Errorf("the pause returns %v, which ends the run", err)
	}
	if got := h.untested(); len(got) != 1 || !strings.Contains(got[0].Reason, why) {
		t.Errorf("the verdict names %q", got)
	}
}
