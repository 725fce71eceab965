//go:build amd64 || arm64

package tracer

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/runclock"
	"pestle/internal/testsize"
)

// This file tests what a tracer in a container needs.

// dropPtraceVariable makes the test's launcher set Options.DropPtrace.
const dropPtraceVariable = "TEST_DROP_PTRACE"

// runObeyer answers each line of its input with one line. Time passes normally between two lines.
func runObeyer(string) {
	var dismiss func()
	var conns []net.Conn
	release := runclock.Hold()
	fmt.Println("leading")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		verb, argument, _ := strings.Cut(lines.Text(), " ")
		before := runclock.Read().Skipped
		switch verb {
		case "expect":
			dismiss = runclock.Expect(argument)
		case "dismiss":
			dismiss()
		case "dial":
			conns = append(conns, must(net.Dial("tcp", argument)))
		case "sleep":
			release()
			time.Sleep(must(time.ParseDuration(argument)))
			release = runclock.Hold()
		}
		status := runclock.Read()
		fmt.Println(strings.TrimSpace(fmt.Sprint(status.Skipped > before, " ", status.Stopped)))
	}
	for _, conn := range conns {
		conn.Close()
	}
}

// runListener listens until its input ends, and accepts nothing.
func runListener(string) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	fmt.Println(listener.Addr())
	_, _ = io.Copy(io.Discard, os.Stdin)
	listener.Close()
}

// conversation is a running launcher whose program has printed its first line.
type conversation struct {
	t     *testing.T
	input io.Writer
	lines *bufio.Scanner
	end   func() // closes the input, and waits for the launcher's exit
}

func converse(t *testing.T, role ClockRole, dir, name string) conversation {
	cmd := launcherOf(t, role, dir, program(name, "")...)
	input := must(cmd.StdinPipe())
	c := conversation{t: t, input: input, lines: bufio.NewScanner(must(cmd.StdoutPipe()))}
	c.end = func() {
		input.Close()
		_ = cmd.Wait()
	}
	must(0, cmd.Start())
	t.Cleanup(c.end)
	c.lines.Scan()
	return c
}

// tell gives runObeyer a line, and checks whether time was skipped and why it no longer is.
func (c conversation) tell(line, want string) {
	c.t.Helper()
	fmt.Fprintln(c.input, line)
	c.lines.Scan()
	if got := c.lines.Text(); got != want {
		c.t.Fatalf("%s: got %q, want %q", line, got, want)
	}
}

func TestNoTimeIsSkippedWhileAnExpectedFollowerIsAbsent(t *testing.T) {
	testsize.Large(t)
	dir := t.TempDir()
	leader := converse(t, LeadClock, dir, "obey")
	leader.tell("expect follower", "false")
	leader.tell("sleep 100ms", "false")
	follower := converse(t, FollowClock, dir, "listen")
	leader.tell("sleep 1h", "true")
	follower.end()
	leader.tell("sleep 100ms", "false")
	leader.tell("dismiss", "false")
	leader.tell("sleep 1h", "true")
}

func TestAConnectionThatAFollowerHasNotAcceptedIsInsideTheRun(t *testing.T) {
	testsize.Large(t)
	dir := t.TempDir()
	leader := converse(t, LeadClock, dir, "obey")
	address := converse(t, FollowClock, dir, "listen").lines.Text()
	for range 5 { // the follower's listing of its sockets is then recent
		leader.tell("sleep 10s", "true")
		leader.tell("dial "+address, "false")
	}
	leader.tell("sleep 10s", "true")
}

func TestAGroupStopsSkippingBesideAPeerOutsideTheRun(t *testing.T) {
	outside := must(net.Listen("tcp", "127.0.0.1:0"))
	defer outside.Close()
	dir := t.TempDir()
	leader := converse(t, LeadClock, dir, "obey")
	converse(t, FollowClock, dir, "listen")
	fmt.Fprintln(leader.input, "dial", outside.Addr())
	for leader.lines.Scan() && leader.lines.Text() == "false" {
		fmt.Fprintln(leader.input, "sleep 50ms")
	}
	if got, want := leader.lines.Text(), "false tracer.test is connected to "+outside.Addr().String()+", which is outside the run"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFollowerThatCannotTraceStopsTheSkipping(t *testing.T) {
	dir := t.TempDir()
	leader := converse(t, LeadClock, dir, "obey")
	declineClock(Options{Clock: FollowClock, ClockDir: dir, Instance: "db"}, errors.New("ptrace is not allowed"))
	leader.tell("sleep 100ms", "false db cannot be traced (ptrace is not allowed)")
}

func TestTheProgramDoesNotGetTheLaunchersPtraceCapability(t *testing.T) {
	hasCapability := func(env ...string) bool {
		cmd := launcherOf(t, LeadClock, "", "grep", "CapPrm", "/proc/self/status")
		cmd.Env = append(os.Environ(), env...)
		set := must(strconv.ParseUint(strings.Fields(string(must(cmd.Output())))[1], 16, 64))
		return set&(1<<unix.CAP_SYS_PTRACE) != 0
	}
	if !hasCapability() {
		t.Skip("this user does not have CAP_SYS_PTRACE")
	}
	if hasCapability(dropPtraceVariable + "=1") {
		t.Error("the program has CAP_SYS_PTRACE")
	}
}

func TestTheProgramIsInTheForegroundOfTheLaunchersTerminal(t *testing.T) {
	master := must(os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0))
	defer master.Close()
	must(0, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number := must(unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN))
	terminal := must(os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0))
	defer terminal.Close()
	cmd := launcherOf(t, LeadClock, "", must(exec.LookPath("cat")), "/proc/self/stat")
	cmd.Stdin = terminal
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	const groupAt, foregroundAt = 4, 7
	status := strings.Fields(string(must(cmd.Output())))
	if status[groupAt] != status[foregroundAt] {
		t.Errorf("the program has the group %s, but %s is in the foreground", status[groupAt], status[foregroundAt])
	}
}
