package compose

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// victimDir is the environment variable that makes the test binary act as a harness to be
// killed in the middle of a run. Its value is that run's directory.
const victimDir = "PESTLE_TEST_VICTIM_DIR"

func TestSweepRemovesObjectsOfKilledHarness(t *testing.T) {
	if dir := os.Getenv(victimDir); dir != "" {
		beVictim(t, dir)
		return
	}
	e := engineFor(t)
	l := layout(t, 2)
	victim := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$")
	victim.Env = append(os.Environ(), victimDir+"="+l.Dir, "TMPDIR="+t.TempDir()) // a killed process cannot remove its temporary files
	victim.Stderr = os.Stderr
	out, err := victim.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := victim.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for lines.Scan() && lines.Text() != "up" {
	}
	run := runID(l.Dir)
	if r := runIn(t, e, run); r.State != Alive || r.Words() != run+": 8 containers, 1 network, 5 volumes, 1 image" {
		t.Errorf("before the kill there is %s, %q", r.Words(), r.State)
	}
	if swept, err := e.Sweep(t.Context()); err != nil || strings.Contains(wordsOf(swept), run) {
		t.Errorf("a live run was swept: %s, %v", wordsOf(swept), err)
	}
	if err := victim.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = victim.Wait() // returns the expected "killed" error
	if state := runIn(t, e, run).State; state == Alive {
		t.Error("after the kill the run passes for alive")
	}
	// Every Pestle process on this machine cleans up after killed runs when it starts, so
	// the run may be gone already.
	if _, err := e.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	nothingLeft(t, run)
}

// beVictim prepares a run, starts a broker, prints "up" and waits to be killed.
func beVictim(t *testing.T, dir string) {
	path, err := standin()
	if err != nil {
		t.Fatal(err)
	}
	l := layout(t, 2)
	l.Dir = dir
	h := New(Options{Program: path})
	if err := h.Prepare(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	if err := h.Start("broker-1"); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the broker answers", func() bool { return answers(h.Address(1).Call) })
	fmt.Println("up")
	select {} // until it is killed
}

// runIn returns the engine's objects of one run, or the zero Run if there are none.
func runIn(t *testing.T, e *Engine, id string) Run {
	t.Helper()
	runs, err := e.Runs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range runs {
		if r.ID == id {
			return r
		}
	}
	return Run{}
}

func wordsOf(runs []Run) string {
	var words []string
	for _, r := range runs {
		words = append(words, r.Words())
	}
	return strings.Join(words, "; ")
}
