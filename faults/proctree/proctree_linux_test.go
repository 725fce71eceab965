package proctree

import (
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// tree starts a shell whose children all run the given command. It returns the shell's PID
// once all children have started.
func tree(t *testing.T, children int, each string) int {
	t.Helper()
	cmd := exec.Command("sh", "-c", "for i in $(seq "+strconv.Itoa(children)+"); do "+each+" & done; echo; wait")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait() // an error is expected: the shell was killed
	})
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return cmd.Process.Pid
}

func TestATreeHasAllDescendants(t *testing.T) {
	pid := tree(t, 3, "sleep 600")
	if got := Of(pid); len(got) != 4 || got[0] != pid {
		t.Errorf("the tree of %d, a shell with three children: %v", pid, got)
	}
	if got := Of(os.Getpid()); len(got) < 5 {
		t.Errorf("the tree of this process, whose grandchildren they are: %v", got)
	}
	if got := Of(0); got != nil {
		t.Errorf("the tree of no process: %v", got)
	}
}

// With four busy threads per CPU, the threads wait at least three times as long as they
// run.
func TestOversubscribedThreadsWaitForCPU(t *testing.T) {
	pid := tree(t, 4*runtime.NumCPU(), "while :; do :; done")
	var m Meter
	m.Read(pid)
	var ran, waited time.Duration
	for enough := time.Duration(runtime.NumCPU()) * 200 * time.Millisecond; ran < enough; {
		r, w := m.Read(pid)
		ran, waited = ran+r, waited+w
	}
	if waited <= ran {
		t.Errorf("it ran for %v, and waited for %v", ran, waited)
	}
}

// A sleeping process must not appear starved of CPU, however long it waited for a CPU
// earlier.
func TestSleepingProcessDoesNotWaitForCPU(t *testing.T) {
	pid := tree(t, 3, "sleep 600")
	var m Meter
	for range 10_000 { // until all of them are asleep
		if ran, waited := m.Read(pid); ran == 0 && waited == 0 {
			return
		}
	}
	t.Error("it runs or waits at every reading")
}

func TestResident(t *testing.T) {
	if own, none := Resident(os.Getpid()), Resident(0); own < 1<<20 || none != 0 {
		t.Errorf("this process has %d bytes, and none has %d", own, none)
	}
}
