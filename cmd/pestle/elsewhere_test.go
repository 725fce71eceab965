package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"pestle/internal/testsize"
)

// losingService drops some orders, because of a module in a sibling folder.
const losingService = `name: app
target: {kind: pestle}
application:
  command: [python3, app.py, "{data}/orders.db", "{addresses}", "{topic}", "{channel}"]
  channel: billing
  input: '{"id": "{id}", "customer": "{key}"}'
  effects: {command: [python3, app.py, "{data}/orders.db"]}
workload:
  producers: {count: 1, rate: 5/s}
  channels: [{name: control, in_flight: 10}]
  msg_timeout: 3s
phases: {warm_up: {acks: 10}, chaos: 14s, quiet: {every: 8s, for: 6s}, recovery: 5s, drain: 15s}
faults: [{kind: kill, target: application, for: 100ms}]
`

// visitor runs shell lines, as another user if the test runs as root.
type visitor struct {
	*testing.T
	home  string
	other bool
}

func (v visitor) want(code int, dir, line, text string) string {
	v.Helper()
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir = filepath.Join(v.home, dir)
	cmd.Env = append(os.Environ(), "HOME="+v.home, "XDG_CACHE_HOME="+v.home, "TMPDIR="+v.home, "PATH="+v.home+"/bin:"+os.Getenv("PATH"))
	if v.other && os.Geteuid() == 0 {
		const nobody = 65534
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), text) {
		v.Fatalf("%s: %v, want exit code %d and %q:\n%s", line, err, code, text, out)
	}
	return string(out)
}

func TestAFailureRepeatsAtAnotherPathForAnotherUser(t *testing.T) {
	testsize.Large(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the service needs Python")
	}
	t.Parallel()
	home, err := os.MkdirTemp("/tmp", "pestle-") // the test's own directory is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	ci, developer := visitor{t, home, false}, visitor{t, home, true}
	ci.want(0, "", `chmod 777 . && mkdir -p ci/service ci/lib && p=$(command -v pestle) && install -D -m 755 "$p" bin/pestle`, "")
	ci.want(0, "ci/service", `pestle init --app python && echo 'LAST = "7"' >../lib/drop.py &&
		sed -i 's/^    log(f"received .*$/&\n    sys.path.append("..\/lib"); import drop\n    if order["id"].endswith(drop.LAST): return ack()/' app.py`, "")
	write(t, filepath.Join(home, "ci/service/app.yaml"), losingService)
	write(t, filepath.Join(home, "ci/gate.yaml"), "targets: [{kind: pestle, seeds: 1, properties: [no-lost-effects]}]")
	ci.want(1, "ci", "pestle campaign service/app.yaml --seeds 1 --out campaigns/all", "")
	ci.want(0, "ci", "pestle pack campaigns/all --out ../finding.tar.gz", "")
	const gate = "pestle gate --policy gate.yaml campaigns/all 2>/dev/null"
	decision := ci.want(1, "ci", gate, "next pestle replay campaigns/all/runs/app-1")

	ci.want(0, "", "chmod -R a+rX ci finding.tar.gz && mv ci artifact", "")
	developer.want(0, "", "mkdir -p laptop unrelated && cp -r artifact laptop/shop && rm -rf laptop/shop/campaigns/history.db", "")
	ci.want(0, "", "rm -r artifact", "")
	otherPython := regexp.MustCompile(`(?m)^warning .* on this machine program python3 changed\.\n`) // root may have its own
	moved := otherPython.ReplaceAllString(developer.want(1, "laptop/shop", gate, ""), "")
	if moved != decision {
		t.Errorf("the gate says:\n%s\nbut it said:\n%s", moved, decision)
	}
	developer.want(1, "laptop/shop", "pestle replay campaigns/all/runs/app-1", "no-lost-effects")
	developer.want(0, "laptop/shop", "pestle pack campaigns/all --out again.tar.gz", "")
	developer.want(0, "laptop/shop", "tar xzf ../../finding.tar.gz && ! grep pestle-pack- finding-app-1/report.html && cat finding-app-1/README.md", "lib/drop.py")
	developer.want(1, "laptop/shop/finding-app-1", "pestle replay .", "no-lost-effects")
	developer.want(2, "unrelated", "tar xzf ../finding.tar.gz && pestle replay finding-app-1", "the run needs ../lib/drop.py, app.py")
	developer.want(1, "laptop/shop", "echo >>lib/drop.py; "+gate+" --json", "file ../lib/drop.py changed")
}
