package stack

import (
	"fmt"
	"maps"
	"slices"
	"testing"
)

// tracedApp returns the container of a service under a tracer, and what that tracer is told.
func tracedApp(t *testing.T, keys, allow string, image Image) (app object, tracee Tracee) {
	t.Helper()
	project, err := isolated(t, t.TempDir(), `"command": ["serve"], `+keys, "compose.allow=["+allow+"]")
	if err != nil {
		t.Fatal(err)
	}
	app = project.Rewrite(Site{Name: "copy", Images: map[string]Image{"app": image}, Trace: func(given Tracee) []string {
		tracee = given // no other service has a command
		return append([]string{"trace"}, given.Command...)
	}}).services["service-app"].(object)
	if got := app["entrypoint"].([]string); !slices.Equal(got, []string{"trace"}) {
		t.Errorf("the entry point is %q", got)
	}
	return app, tracee
}

func TestATracerBorrowsWhatItLacksWhereThatIsHarmless(t *testing.T) {
	for name, c := range map[string]struct {
		keys, allow string
		want        string // the borrowed, the added and the dropped capabilities
	}{
		"an ordinary service":      {keys: `"init": true`, want: "[SYS_PTRACE] [SYS_PTRACE] []"},
		"one that has them anyway": {keys: `"cap_add": ["SYS_PTRACE"]`, want: "[] [SYS_PTRACE] <nil>"},
		"one without any":          {keys: `"cap_drop": ["ALL"], "cap_add": ["SETUID"]`, want: "[DAC_OVERRIDE KILL SYS_PTRACE] [DAC_OVERRIDE KILL SETUID SYS_PTRACE] [ALL]"},
		"one that adds one back":   {keys: `"cap_drop": ["all"], "cap_add": ["cap_kill"]`, want: "[DAC_OVERRIDE SYS_PTRACE] [DAC_OVERRIDE SYS_PTRACE cap_kill] [all]"},
		"one that drops some":      {keys: `"cap_drop": ["CAP_KILL", "MKNOD"]`, want: "[KILL SYS_PTRACE] [KILL SYS_PTRACE] [MKNOD]"},
		"all but one":              {keys: `"cap_add": ["ALL"], "cap_drop": ["KILL"]`, allow: "app.cap_add", want: "[KILL] [ALL KILL] []"},
		"in the host's namespace":  {keys: `"pid": "host", "cap_drop": ["ALL"]`, allow: "app.pid", want: "[] <nil> [ALL]"},
		"through another's":        {keys: `"pid": "service:other"}, "other": {"image": "other", "pid": "host"`, allow: "other.pid", want: "[] <nil> <nil>"},
		"in a service's namespace": {keys: `"pid": "service:queue"`, want: "[SYS_PTRACE] [SYS_PTRACE] []"},
	} {
		app, tracee := tracedApp(t, c.keys, c.allow, Image{})
		if got := fmt.Sprint(tracee.Borrowed, app["cap_add"], app["cap_drop"]); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestATracerIsToldOfAnInit(t *testing.T) {
	for keys, want := range map[string]bool{`"init": true`: true, `"init": false`: false, `"tty": false`: false} {
		if _, tracee := tracedApp(t, keys, "", Image{}); tracee.HasInit != want {
			t.Errorf("%s: HasInit is %t", keys, tracee.HasInit)
		}
	}
}

func TestATracerPreloadsNothing(t *testing.T) {
	app, _ := tracedApp(t, `"environment": {"LD_AUDIT": "audit.so"}`, "", Image{Env: []string{"LD_PRELOAD=jemalloc.so"}})
	want := object{"LD_AUDIT": "", "PESTLE_KEPT_LD_AUDIT": "audit.so", "LD_PRELOAD": "", "PESTLE_KEPT_LD_PRELOAD": "jemalloc.so"}
	if got := app["environment"].(object); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAUnitAwaitsWhatItsDependenciesAwait(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"depends_on": {"proxy": {"condition": "service_started"}}},
		"proxy": {"image": "proxy", "depends_on": {"queue": {"condition": "service_healthy"}}`)
	app := m.Units[slices.IndexFunc(m.Units, func(u Unit) bool { return u.Service == "app" })]
	if !slices.Equal(app.Awaits, []string{"queue"}) {
		t.Errorf("got %q", app.Awaits)
	}
}

func TestABrokerIsKnownByItsClientsPort(t *testing.T) {
	c, err := isolated(t, t.TempDir(), `"expose": ["80"]}, "mq": {"image": "rabbitmq:4-management", "expose": ["4369"], "ports": [{"target": 15672}]`)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.ClientPorts(t.Context()), map[string]string{"mq": "5672", "queue": "6379"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
