package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/rundir"
	"pestle/internal/testport"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems/target"
)

// asBroker is the argument that makes the test binary run as an echo server standing in for
// a broker. It writes its pid to a file.
const asBroker = "as-broker"

func TestMain(m *testing.M) {
	if len(os.Args) > 3 && os.Args[1] == asBroker {
		fail(serve(os.Args[2], os.Args[3]))
	}
	if len(os.Args) == 2 && os.Args[1] == "pay-debts" {
		fail(PayDebts(os.Stdin))
	}
	if len(os.Args) > 2 && os.Args[1] == "agent" {
		fail(asAgent(os.Args[2]))
	}
	if len(os.Args) > 10 && os.Args[2] == "trace" { // see fileops.Traced
		fail(tracer.Run(context.Background(), tracer.Options{Dir: os.Args[4], Instance: os.Args[6], Files: os.Args[8], Args: os.Args[10:]}))
	}
	os.Exit(m.Run())
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serve(address, pid string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	if err := os.WriteFile(pid, []byte(strconv.Itoa(os.Getpid())), 0o600); err != nil {
		return err
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer c.Close()
			_, _ = io.Copy(c, c)
		}()
	}
}

// owned is a fake external broker, played by the test binary; see TestMain.
type owned struct {
	*testing.T
	target.Node
	dir string
}

// own starts a fake external broker. Its control commands find it through a pid file.
func own(t *testing.T) owned {
	address := testport.Address(t)
	o := owned{T: t, dir: t.TempDir()}
	pid := filepath.Join(o.dir, "pid")
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	signal := func(name string) []string {
		return []string{"sh", "-c", "kill -" + name + " $(cat " + pid + ")"}
	}
	o.Node = target.Node{
		Address: address, Start: []string{program, asBroker, address, pid},
		Kill: signal("KILL"), Stop: signal("TERM"), Pause: signal("STOP"), Resume: signal("CONT"),
	}
	if err := os.MkdirAll(filepath.Join(o.dir, rundir.LogsDir), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := (brokerCommand{Broker: "broker-1", Address: o.Address, Args: o.Start, Dir: o.dir}).run(t.Context()); err != nil {
		t.Fatal(err)
	}
	o.answers() // once it responds, its pid file exists
	t.Cleanup(func() { _ = syscall.Kill(o.pid(), syscall.SIGKILL) })
	return o
}

func (o owned) pid() int {
	text, err := os.ReadFile(filepath.Join(o.dir, "pid"))
	if err != nil {
		o.Fatal(err)
	}
	pid, err := strconv.Atoi(string(text))
	if err != nil {
		o.Fatal(err)
	}
	return pid
}

// host returns a prepared Host that has o as its external broker.
func (o owned) host() *Host {
	program, err := os.Executable()
	if err != nil {
		o.Fatal(err)
	}
	dir := o.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "logs"), 0o755); err != nil {
		o.Fatal(err)
	}
	h := NewHost(program)
	l := driver.Layout{Dir: dir, Plan: scenarios.Plan{Target: target.Target{Kind: "redis", Running: []target.Node{o.Node}}}}
	l.Processes = scenarios.Cast(l.Plan)
	if err := h.Prepare(o.Context(), l); err != nil {
		o.Fatal(err)
	}
	if err := h.Start("broker-1"); err != nil { // does nothing: the broker is already running
		o.Fatal(err)
	}
	return h
}

// An external broker that is killed or paused when the run ends is restored. A broker
// without faults is left unchanged.
func TestExternalBrokersAreRestored(t *testing.T) {
	for name, s := range map[string]syscall.Signal{"untouched": 0, "killed": syscall.SIGKILL, "stopped": syscall.SIGTERM, "paused": syscall.SIGSTOP} {
		t.Run(name, func(t *testing.T) {
			o := own(t)
			before, h := o.pid(), o.host()
			if s != 0 {
				if err := h.Signal("broker-1", s); err != nil {
					t.Fatal(err)
				}
			}
			if s == syscall.SIGKILL || s == syscall.SIGTERM {
				if e := <-h.Exits(); e.Err != nil || e.Signal != s || listens(o.Address) {
					t.Errorf("%+v, and it listens: %v", e, listens(o.Address))
				}
			}
			if err := h.Close(); err != nil {
				t.Error(err)
			}
			o.answers()
			if again := o.pid() != before; again != (s == syscall.SIGKILL || s == syscall.SIGTERM) {
				t.Errorf("it was started again: %v", again)
			}
		})
	}
}

// answers checks that the broker is running and not paused.
func (o owned) answers() {
	o.Helper()
	conn, err := net.Dial("tcp", o.Address)
	if err != nil {
		o.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		o.Fatal(err)
	}
	if _, err := fmt.Fprint(conn, "x"); err != nil {
		o.Fatal(err)
	}
	if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
		o.Fatal(err)
	}
}

// Even if the harness is killed, the external brokers that it left stopped or paused are
// restarted or resumed.
func TestRestoreAfterHarnessIsKilled(t *testing.T) {
	o := own(t)
	if err := syscall.Kill(o.pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for listens(o.Address) { // a killed process keeps its port until it gets a CPU
		time.Sleep(pollEvery)
	}
	var run strings.Builder
	for _, d := range []brokerCommand{
		{Broker: "broker-1", Key: "resume", Args: o.Resume, Dir: o.dir},
		{Broker: "broker-1", Key: "start", Address: o.Address, Args: o.Start, Dir: o.dir},
		{Broker: "broker-2", Key: "resume", Args: []string{"false"}, Dir: o.dir},
		{Broker: "broker-2", Key: "resume"},
	} {
		if err := json.NewEncoder(&run).Encode(d); err != nil {
			t.Fatal(err)
		}
	}
	if err := PayDebts(strings.NewReader(run.String() + `{"Broker":"cut sho`)); err != nil {
		t.Error(err)
	}
	o.answers()
}

// A command that fails or has no effect is reported with its scenario key.
func TestWrongCommands(t *testing.T) {
	if _, err := (&Host{external: map[string]*externalBroker{}, layout: driver.Layout{Plan: scenarios.Plan{Target: target.Target{
		Running: []target.Node{{Kill: []string{"no-such", "x"}}},
	}}}}).proxyExternal(); err == nil || !strings.Contains(err.Error(), `command ["no-such" "x"] of target.running.0`) {
		t.Errorf("a program that is not there: %v", err)
	}
	for want, change := range map[string]func(*target.Node){
		`target.running.0.kill ["sh" "-c" "echo no; exit 3"]: exit status 3: no`: func(n *target.Node) { n.Kill = []string{"sh", "-c", "echo no; exit 3"} },
	} {
		o := own(t)
		change(&o.Node)
		h := o.host()
		if err := h.Signal("broker-1", syscall.SIGKILL); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
		if err := h.Close(); err != nil {
			t.Error(err)
		}
		o.answers()
	}
}

// Signalling an external broker that has already exited returns os.ErrProcessDone.
func TestExternalBrokerIsGone(t *testing.T) {
	o := own(t)
	h := o.host()
	if err := syscall.Kill(o.pid(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for listens(o.Address) {
	}
	if err := h.Signal("broker-1", syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("error %v", err)
	}
	if err := h.Close(); err != nil {
		t.Error(err)
	}
}
