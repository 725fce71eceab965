//go:build amd64 || arm64

package tracer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"pestle/internal/logtail"
)

// This file tests that a program under a launcher gets what it would get from a container engine.

// runAsNobody changes its user, says so, and then waits for a signal.
func runAsNobody(string) {
	const nobody = 65534
	must(0, syscall.Setuid(nobody))
	fmt.Println("changed")
	time.Sleep(time.Hour)
}

// withoutKill makes the test binary start again without CAP_KILL, and with its further arguments.
func withoutKill() {
	runtime.LockOSThread()
	must(0, dropCapability(unix.CAP_KILL))
	must(0, syscall.Exec(os.Args[0], append(os.Args[:1], os.Args[2:]...), os.Environ()))
}

func TestAForbiddenSignalEndsTheLauncher(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can start a program that changes its user")
	}
	dir := t.TempDir()
	converse(t, LeadClock, dir, "obey") // it holds the clock
	cmd := launcherOf(t, FollowClock, dir, program("nobody", "")...)
	cmd.Args = slices.Insert(cmd.Args, 1, "without-kill")
	var log bytes.Buffer
	cmd.Stderr = &log
	output := must(cmd.StdoutPipe())
	must(0, cmd.Start())
	bufio.NewScanner(output).Scan()
	must(0, cmd.Process.Signal(unix.SIGTERM))
	_ = cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code != logtail.TracerFailedCode {
		t.Errorf("the exit code is %d", code)
	}
	if !strings.Contains(log.String(), logtail.TracerFailed+"it may not send signal 15") {
		t.Errorf("the log has %q", &log)
	}
}

const underInitVariable = "UNDER_INIT"

func TestUnderAnInitTheLauncherEndsWithAScript(t *testing.T) {
	const script = `setsid sh -c 'trap "echo stopped; exit" TERM; echo started; while :; do read -r line; done' <&3 & wait`
	input, keptOpen, err := os.Pipe()
	must(0, err)
	defer keptOpen.Close()
	defer input.Close()
	cmd := launcherOf(t, LeadClock, "", "sh", "-c", "exec 3<&0; "+script)
	cmd.Env = append(os.Environ(), underInitVariable+"=1")
	cmd.Stdin = input
	lines := bufio.NewScanner(must(cmd.StdoutPipe()))
	must(0, cmd.Start())
	lines.Scan()
	must(0, cmd.Process.Signal(unix.SIGTERM))
	if lines.Scan() {
		t.Errorf("the script's child says %q", lines.Text())
	}
	_ = cmd.Wait() // it has died of the signal
}

func TestAProgramInANewNamespaceGetsAFixedPID(t *testing.T) {
	cmd := launcherOf(t, LeadClock, "", "sh", "-c", "echo $$")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID}
	output, err := cmd.Output()
	if errors.Is(err, unix.EPERM) {
		t.Skip("this user cannot create a PID namespace")
	}
	// One of the launcher's threads may begin at the last moment.
	if pid, _ := strconv.Atoi(strings.TrimSpace(string(output))); pid < programPID || pid > programPID+2 {
		t.Errorf("the program says %q, want %d; its exit: %v", output, programPID, err)
	}
}
