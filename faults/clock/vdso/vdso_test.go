package vdso

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults"
)

// TestMain runs the tests or, when started as their child process, prints the time on
// request.
func TestMain(m *testing.M) {
	if os.Getenv("TELL_THE_TIME") == "" {
		os.Exit(m.Run())
	}
	began := time.Now()
	for range 2 { // threads that read the clock all the time
		go func() {
			for {
				runtime.KeepAlive(time.Now())
				runtime.Gosched() // yield explicitly: Go's preemption stops while the clock is frozen
			}
		}()
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		now := time.Now()
		fmt.Println(now.UnixMicro(), now.Sub(began).Microseconds())
	}
}

// clockChild is a child process that prints its wall clock and monotonic clock on request,
// in µs. Bash cannot read the monotonic clock, so it prints a second wall clock reading
// instead. That reading has whole seconds and comes from another vDSO function.
type clockChild struct {
	pid   int
	asked io.Writer
	says  io.Reader
}

// programs are the commands under test: a Go binary, and bash, which uses the C library.
var programs = map[string][]string{
	"go":   {os.Args[0]},
	"bash": {"bash", "-c", `while read; do echo ${EPOCHREALTIME/[.,]/} ${EPOCHSECONDS}000000; done`},
}

func start(t *testing.T, program ...string) clockChild {
	t.Helper()
	if err := Can(); err != nil {
		t.Skip(err)
	}
	cmd := exec.Command(program[0], program[1:]...)
	cmd.Env = append(os.Environ(), "TELL_THE_TIME=1")
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err, err2, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return clockChild{cmd.Process.Pid, in, out}
}

// ask returns the process's clock readings, and the real time just before and after the
// request.
func (p clockChild) ask(t *testing.T) (wall, mono time.Duration, from, to time.Time) {
	t.Helper()
	from = time.Now()
	fmt.Fprintln(p.asked)
	var w, m int64
	if _, err := fmt.Fscanln(p.says, &w, &m); err != nil {
		t.Fatalf("the process does not tell the time any more: %v", err)
	}
	return time.Duration(w) * time.Microsecond, time.Duration(m) * time.Microsecond, from, time.Now()
}

// isAhead checks that the process's wall clock is ahead of the machine's by the given
// duration.
func (p clockChild) isAhead(t *testing.T, by time.Duration) {
	t.Helper()
	wall, _, from, to := p.ask(t)
	machine := wall - by
	if least, most := time.Duration(from.UnixNano()), time.Duration(to.UnixNano()); machine < least-time.Microsecond || machine > most {
		t.Errorf("the wall clock is ahead by %v to %v, want %v", wall-most, wall-least, by)
	}
}

// TestFaults checks the effect of each kind of clock fault on a process while it is active.
func TestFaults(t *testing.T) {
	for name, program := range programs {
		for _, test := range []struct {
			fault faults.Fault
			rate  int64 // expected clock rate, in percent of real time
		}{
			{faults.Fault{Kind: faults.ClockJump, Offset: int64(time.Hour)}, 100},
			{faults.Fault{Kind: faults.ClockDrift, Drift: 100_000}, 110},
			{faults.Fault{Kind: faults.ClockDrift, Drift: -100_000}, 90},
			{faults.Fault{Kind: faults.ClockFreeze}, 0},
		} {
			t.Run(fmt.Sprint(name, " ", test.fault.Kind, " ", test.fault.Drift), func(t *testing.T) {
				p, c := start(t, program...), new(Clocks)
				p.ask(t) // wait until the process is running
				test.fault.Ref = 1
				if err := c.Impose(test.fault, p.pid); err != nil {
					t.Fatal(err)
				}
				p.runs(t, test.rate, name == "go")
				if felt, err := c.Follow(p.pid); !felt || err != nil {
					t.Errorf("felt is %v, error %v, after it was read", felt, err)
				}
				if test.fault.Kind == faults.ClockJump {
					p.isAhead(t, time.Hour)
				}
				if felt, err := c.Lift(1, p.pid); !felt || err != nil {
					t.Errorf("lifted: felt is %v, error %v", felt, err)
				}
				p.runs(t, 100, name == "go")
				if test.fault.Kind == faults.ClockJump {
					p.isAhead(t, 0)
				}
			})
		}
	}
}

// runs checks the rate of the process's clocks, in percent of real time.
func (p clockChild) runs(t *testing.T, percent int64, both bool) {
	t.Helper()
	wall, mono, out, in := p.ask(t)
	for time.Since(in) < 20*time.Millisecond {
		time.Sleep(time.Millisecond)
	}
	wallThen, monoThen, inThen, outThen := p.ask(t)
	least := inThen.Sub(in)*time.Duration(percent)/100 - 2*time.Microsecond
	most := outThen.Sub(out)*time.Duration(percent)/100 + 2*time.Microsecond
	if ran := wallThen - wall; ran < least || ran > most {
		t.Errorf("the wall clock ran %v, want %v to %v", ran, least, most)
	}
	if !both && wallThen.Truncate(time.Second)-monoThen > time.Second {
		t.Errorf("one function tells %v, another one %v", wallThen, monoThen)
	}
	if ran := monoThen - mono; both && (ran < least || ran > most) {
		t.Errorf("the monotonic clock ran %v, want %v to %v", ran, least, most)
	}
}

// A fault does not count as having taken effect until a process reads an altered time.
func TestFaultHasNoEffectWithoutARead(t *testing.T) {
	p, c := start(t, programs["bash"]...), new(Clocks)
	p.ask(t)
	if err := c.Impose(faults.Fault{Ref: 1, Kind: faults.ClockJump, Offset: 1000}, p.pid); err != nil {
		t.Fatal(err)
	}
	if felt, err := c.Follow(p.pid); felt || err != nil {
		t.Errorf("felt is %v, error %v, though nobody has read a clock", felt, err)
	}
}

// An active fault also applies to new child processes, and to a process after an exec.
func TestFaultAppliesToNewProcesses(t *testing.T) {
	loop := programs["bash"][2]
	for how, script := range map[string]string{
		"child": "read; echo 0 0; (" + loop + "); exit", // the final exit forces bash to fork the subshell
		"exec":  "read; echo 0 0; read; exec bash -c '" + loop + "'",
	} {
		t.Run(how, func(t *testing.T) {
			p, c := start(t, "bash", "-c", script), new(Clocks)
			hour := faults.Fault{Ref: 1, Kind: faults.ClockJump, Offset: int64(time.Hour)}
			if err := c.Impose(hour, 0); err != nil {
				t.Fatal(err)
			}
			p.ask(t)
			if how == "exec" {
				if _, err := c.Follow(p.pid); err != nil {
					t.Fatal(err)
				}
				fmt.Fprintln(p.asked)
			}
			p.ask(t)
			if _, err := c.Follow(p.pid); err != nil {
				t.Fatal(err)
			}
			p.isAhead(t, time.Hour)
			if felt, err := c.Lift(1, p.pid); !felt || err != nil {
				t.Errorf("felt is %v, error %v", felt, err)
			}
			p.isAhead(t, 0)
		})
	}
}

// A process survives repeated patching while its threads read the clock continuously.
func TestManyChanges(t *testing.T) {
	p, c := start(t, programs["go"]...), new(Clocks)
	for n := range 20 {
		if err := c.Impose(faults.Fault{Ref: 1, Kind: faults.ClockJump, Offset: int64(n+1) * int64(time.Second)}, p.pid); err != nil {
			t.Fatal(err)
		}
		p.isAhead(t, time.Duration(n+1)*time.Second)
		if _, err := c.Lift(1, p.pid); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRefusals(t *testing.T) {
	c := new(Clocks)
	if err := c.Impose(faults.Fault{Ref: 1, Kind: faults.ClockFreeze}, 0); err != nil {
		t.Fatal(err)
	}
	if err := c.Impose(faults.Fault{Ref: 2, Kind: faults.ClockJump}, 0); err == nil || !strings.Contains(err.Error(), "fault 1 is") {
		t.Errorf("error %v, want one that names the fault under way", err)
	}
	if felt, err := c.Lift(2, 0); felt || err != nil {
		t.Errorf("healing an unknown fault: felt is %v, error %v", felt, err)
	}
}

// A clock fault can be injected into a paused process, which stays paused.
func TestAPausedProcess(t *testing.T) {
	p, c := start(t, programs["go"]...), new(Clocks)
	p.ask(t)
	signal := func(s syscall.Signal) {
		if err := syscall.Kill(p.pid, s); err != nil {
			t.Fatal(err)
		}
	}
	signal(syscall.SIGSTOP)
	for statOf(p.pid)[0] != "T" {
		time.Sleep(time.Millisecond)
	}
	if err := c.Impose(faults.Fault{Ref: 1, Kind: faults.ClockJump, Offset: int64(time.Hour)}, p.pid); err != nil {
		t.Fatal(err)
	}
	if state := statOf(p.pid)[0]; state != "T" {
		t.Errorf("its state is %s, want T", state)
	}
	signal(syscall.SIGCONT)
	p.isAhead(t, time.Hour)
}
