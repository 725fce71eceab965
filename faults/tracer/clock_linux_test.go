//go:build amd64 || arm64

package tracer

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/internal/testsize"
)

// launcherOf returns the command that runs a program under a launcher. The programs sleep for about an
// hour, so the time limit ends a test in which the clock does not jump.
func launcherOf(t *testing.T, role ClockRole, dir string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, os.Args[0], append([]string{string(role), dir}, args...)...)
	cmd.Stderr = t.Output()
	return cmd
}

func program(name, argument string) []string { return []string{os.Args[0], "program", name, argument} }

// outputOnClock returns the lines that a program prints.
func outputOnClock(t *testing.T, args ...string) []string {
	t.Helper()
	out, err := launcherOf(t, LeadClock, "", args...).Output()
	if err != nil {
		t.Fatalf("%v; the output is:\n%s", err, out)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func TestTimersFireInOrderAndNoReplyIsOvertaken(t *testing.T) {
	for language, args := range map[string][]string{
		"Go":     program("timers", ""),
		"Python": {"python3", "testdata/timers.py"},
		"Node":   {"node", "testdata/timers.js"},
		"Java":   {"java", "testdata/Timers.java"},
	} {
		t.Run(language, func(t *testing.T) {
			if language != "Go" {
				testsize.Full(t)
			}
			lines := outputOnClock(t, args...)
			var order []int
			for _, line := range lines[:len(lines)-1] {
				var due, elapsedMillis int
				if _, err := fmt.Sscanf(line, "timer %d %d", &due, &elapsedMillis); err != nil {
					t.Fatalf("line %q: %v", line, err)
				}
				if elapsedMillis < 1000*due {
					t.Errorf("the timer of %d s fired after %d ms", due, elapsedMillis)
				}
				order = append(order, due)
			}
			if want := []int{2, 60, 900, 1800, 3600}; !slices.Equal(order, want) {
				t.Errorf("the timers fired in the order %v, want %v", order, want)
			}
			if last := lines[len(lines)-1]; last != "replied" {
				t.Errorf("the last line is %q", last)
			}
		})
	}
}

func TestEveryKindOfTimerFollowsTheClock(t *testing.T) {
	testsize.Large(t)
	for _, name := range []string{"socket timeout", "timerfd", "posix timer", "nanosleep", "pause"} {
		t.Run(name, func(t *testing.T) {
			lines := outputOnClock(t, program(name, "")...)
			var seconds int
			_, _ = fmt.Sscan(lines[len(lines)-1], &seconds)
			if seconds < 3000 || seconds >= 3060 {
				t.Errorf("a wait of 3000 s took %d s", seconds)
			}
			if name == "socket timeout" && lines[0] != "resource temporarily unavailable" {
				t.Errorf("the read ended with %q", lines[0])
			}
		})
	}
}

func TestFileTimesFollowTheClock(t *testing.T) {
	got := outputOnClock(t, append([]string{os.Args[0], "file-times", ""}, program("file", t.TempDir())...)...)
	if want := []string{"60", "0", "10"}; !slices.Equal(got, want) {
		t.Errorf("the files are %v minutes old, want %v", got, want)
	}
}

func TestOnlyQuietWaitsStretchShortTimers(t *testing.T) {
	testsize.Large(t)
	if got, want := outputOnClock(t, program("ticks", "")...), []string{"false", "true"}; !slices.Equal(got, want) {
		t.Errorf("stretched with exact jumps, and later: %v, want %v", got, want)
	}
}

func TestOnlyShortTimersOfAPatientProcessAreSecondsLate(t *testing.T) {
	testsize.Large(t)
	got := outputOnClock(t, program("patient", "")...)
	if got[0] != "0" {
		t.Errorf("with exact jumps, a short timer was %s s late", got[0])
	}
	if got[1] != "7" && got[1] != "8" {
		t.Errorf("in a quiet wait, a short timer was %s s late, want about 8", got[1])
	}
	if got[2] != "0" {
		t.Errorf("in a quiet wait, a long timer was %s s late", got[2])
	}
}

func TestTimePassesNormally(t *testing.T) {
	tcp := must(net.Listen("tcp", "127.0.0.1:0"))
	defer tcp.Close()
	local := must(net.Listen("unix", filepath.Join(t.TempDir(), "db")))
	defer local.Close()
	outside := func(l net.Listener) string {
		return "0s tracer.test is connected to " + l.Addr().String() + ", which is outside the run"
	}
	for name, c := range map[string]struct {
		program []string
		want    string
	}{
		"beside a spinning thread":      {program("spin", ""), "true tracer.test hardly ever slept"},
		"during a hold":                 {program("hold", ""), "0s"},
		"with a TCP peer outside":       {program("dial", tcp.Addr().String()), outside(tcp)},
		"with a Unix socket of another": {program("dial", local.Addr().String()), outside(local)},
	} {
		t.Run(name, func(t *testing.T) {
			if got := outputOnClock(t, c.program...)[0]; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAFollowerSharesTheLeadersClock(t *testing.T) {
	dir := t.TempDir()
	start := func(cmd *exec.Cmd) *bufio.Scanner {
		lines := bufio.NewScanner(must(cmd.StdoutPipe()))
		must(0, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })
		lines.Scan()
		return lines
	}
	leader := launcherOf(t, LeadClock, dir, program("ask", "")...)
	input := must(leader.StdinPipe())
	answers := start(leader)
	address := start(launcherOf(t, FollowClock, dir, program("serve", "")...)).Text()
	fmt.Fprintln(input, address)
	var got []string
	for answers.Scan() {
		got = append(got, answers.Text())
	}
	if len(got) != 3 || got[0] != "replied" {
		t.Fatalf("the leader's program printed %q", got)
	}
	var seconds int
	_, _ = fmt.Sscan(got[1], &seconds)
	if seconds < 25 {
		t.Errorf("five replies of 5 s each took %d s", seconds)
	}
	if got[2] != "true" {
		t.Error("the time of the replies was not skipped")
	}
}

func TestTheClockPassesAClientThatAFullQueueTurnsAway(t *testing.T) {
	var seconds int
	if _, err := fmt.Sscan(outputOnClock(t, program("full queue", "")...)[0], &seconds); err != nil {
		t.Fatal(err)
	}
	if seconds < 3600 { // in real time, the kernel gives up after about two minutes
		t.Errorf("the attempt lasted %d s, want its timeout of an hour", seconds)
	}
}
