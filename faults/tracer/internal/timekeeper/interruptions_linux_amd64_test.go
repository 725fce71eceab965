package timekeeper

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// traceReader returns the traced thread of a program that is blocked in a read of its standard input.
func traceReader(t *testing.T, input int) *thread {
	runtime.LockOSThread() // only the thread that began the tracing may go on with it
	file := os.NewFile(uintptr(input), "input")
	defer file.Close()
	cmd := exec.Command("cat")
	cmd.Stdin = file
	check(t, cmd.Start())
	pid := cmd.Process.Pid
	th := &thread{tid: pid, process: &process{pid: pid}, call: openProc("/proc/%d/syscall", unix.O_RDONLY, pid)}
	t.Cleanup(func() {
		closeProc(th.call)
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it reports the kill
	})
	waitsForInput := func() bool {
		s := th.inspect()
		_, transfers := transferCalls[s.number]
		return !s.running && transfers && s.args[0] == 0 && th.readStatus().isInterruptible()
	}
	for began := time.Now(); !waitsForInput(); {
		if time.Since(began) > time.Minute {
			t.Fatalf("cat does not wait for its input; /proc shows %+v", th.inspect())
		}
		time.Sleep(time.Millisecond)
	}
	check(t, unix.PtraceSeize(pid))
	return th
}

// The second stop comes before the thread has left the kernel, so the call has not started again.
func TestASecondStopEndsACallAsIfItWereTheFirst(t *testing.T) {
	const restart = firstRestartError
	cases := map[string]struct {
		timeout int64 // of the socket, in s; with one, Linux lets a pause fail a read
		second  unix.Signal
		want    unix.Errno
	}{
		"a pause fails a read with a timeout": {3600, unix.SIGSTOP, unix.EINTR},
		"an ignored signal does not":          {3600, unix.SIGWINCH, restartWithoutHandler},
		"a pause does not fail another read":  {0, unix.SIGSTOP, restart},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
			check(t, err)
			defer closeProc(ends[1])
			check(t, unix.SetsockoptTimeval(ends[0], unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: c.timeout}))
			th := traceReader(t, ends[0])
			settle := func(stop Stop) {
				_, err := unix.Wait4(th.tid, nil, unix.WALL, nil)
				check(t, err)
				new(Keeper).settleCall(th, stop)
			}

			check(t, unix.PtraceInterrupt(th.tid))
			settle(Interrupted)
			check(t, unix.Kill(th.tid, c.second))
			check(t, unix.PtraceCont(th.tid, 0))
			settle(Signalled)

			regs, err := registers(th.tid)
			check(t, err)
			if got := unix.Errno(-regs.Rax); got != c.want {
				t.Errorf("the read ends with error %d, want %d", got, c.want)
			}
		})
	}
}
