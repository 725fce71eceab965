package app

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/faults"
	"pestle/internal/wait"
	"pestle/services"
)

type placingHost struct {
	Host
	addresses map[string]string
}

func (h placingHost) Place(process string) Place { return Place{Address: h.addresses[process]} }

func TestAddressesOfNamedProcesses(t *testing.T) {
	host := placingHost{addresses: map[string]string{"application-db-1": "127.0.0.1:10", "application-api-1": "127.0.0.1:21", "application-api-2": "127.0.0.1:22"}}
	a := &App{Options: Options{Host: host}}
	a.Site.Nodes = []Node{{Name: "broker-1", TCP: "broker:1"}}
	a.Plan.Target = services.Target{Kind: "redis", Title: "Redis", URLPrefix: "redis://"}
	a.Plan.Application = &services.Application{
		Processes: []services.Service{{Name: "api", Instances: 2}, {Name: "db", Instances: 1, Store: true}},
		Send:      &services.Send{HTTP: &services.SendHTTP{URL: "http://{api.listen}/{id}"}},
	}
	a.Runtime = RuntimeOf(a.Plan, host, nil)
	got := a.scope(a.instance("application-api-2")).expand("{listen} {db.port} {api-1.port} {url} ${url}")
	if want := "127.0.0.1:22 10 21 redis://broker:1 ${url}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if r := a.scope(faults.Process{}).sender().Requests; len(r) != 2 || r[1].URL != "http://127.0.0.1:22/{id}" {
		t.Errorf("requests %v, want one for each instance of api", r)
	}
	for address, want := range map[string]string{"127.0.0.1:10": "db", "[::1]:22": "api", "192.0.2.1:10": "", "127.0.0.1:11": "", "file": "", "broker:1": "Redis"} {
		if got := a.nameOfPeer(address); got != want {
			t.Errorf("at %s is %q, want %q", address, got, want)
		}
	}
}

func TestLogCheckIgnoresEarlierStarts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	var check wait.Check
	for i, content := range []string{"ready\n", "ready\nnow it is rea", "ready\nnow it is ready"} {
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			check = logCheck(path, "ready", false)
		}
		if err := check(t.Context()); (err == nil) != (i == 2) {
			t.Errorf("with %q: %v", content, err)
		}
	}
}
