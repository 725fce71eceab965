package stack

import (
	"slices"
	"testing"
)

func TestATracerBorrowsPtraceOnlyWhereThatIsHarmless(t *testing.T) {
	for name, c := range map[string]struct {
		keys, allow      string
		has, dropsPtrace bool
	}{
		"an ordinary service":      {keys: `"init": true`, has: true, dropsPtrace: true},
		"one that has it anyway":   {keys: `"cap_add": ["SYS_PTRACE"]`, has: true},
		"in the host's namespace":  {keys: `"pid": "host"`, allow: "app.pid"},
		"through another's":        {keys: `"pid": "service:other"}, "other": {"image": "other", "pid": "host"`, allow: "other.pid"},
		"in a service's namespace": {keys: `"pid": "service:queue"`, has: true, dropsPtrace: true},
	} {
		t.Run(name, func(t *testing.T) {
			project, err := isolated(t, t.TempDir(), `"command": ["serve"], `+c.keys, "compose.allow=["+c.allow+"]")
			if err != nil {
				t.Fatal(err)
			}
			var tracee Tracee
			app := project.Rewrite(Site{Name: "copy", Trace: func(given Tracee) []string {
				tracee = given // no other service has a command
				return append([]string{"trace"}, given.Command...)
			}}).services["service-app"].(object)
			if got := app["entrypoint"].([]string); !slices.Equal(got, []string{"trace"}) {
				t.Errorf("the entry point is %q", got)
			}
			if has := app["cap_add"] != nil; has != c.has {
				t.Errorf("cap_add is %v", app["cap_add"])
			}
			if tracee.DropPtrace != c.dropsPtrace {
				t.Errorf("DropPtrace is %v", tracee.DropPtrace)
			}
		})
	}
}
