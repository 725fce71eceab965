package steps

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"pestle/internal/appnote"
	"pestle/internal/processgroup"
)

const patience = 30 * time.Second

// bench runs real processes under a Watcher, and plays their broker.
type bench struct {
	*Watcher
	t        *testing.T
	dir      string
	broker   *net.TCPListener
	conn     net.Conn
	program  *processgroup.Program
	output   *bufio.Scanner
	untraced sync.Map
	notes    chan appnote.Note
}

func newBench(t *testing.T) *bench {
	b := &bench{t: t, dir: filepath.Join(t.TempDir(), strings.Repeat("long", 30))}
	b.notes = make(chan appnote.Note, 100)
	must(0, os.Mkdir(b.dir, 0o755))
	b.broker = must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	b.Watcher = must(Listen(Config{
		Dir: b.dir, FindIDs: findOrders,
		NameOf:   func(address string) string { return map[string]string{b.broker.Addr().String(): "queue"}[address] },
		Handled:  func(string, string) {},
		Note:     func(n appnote.Note) { b.notes <- n },
		Untraced: func(instance, why string) { b.untraced.Store(instance, why) },
	}))
	t.Cleanup(func() { must(0, errors.Join(b.broker.Close(), b.Close())) })
	return b
}

func self() string { return must(os.Executable()) }

func (b *bench) start(args ...string) {
	args = Command(self(), b.dir, "app-1", "app", args)
	output, input, err := os.Pipe()
	must(0, err)
	defer input.Close()
	must(0, output.SetDeadline(time.Now().Add(patience)))
	b.output = bufio.NewScanner(output)
	b.program = must(processgroup.Start(context.Background(), processgroup.Command{
		Args: args, Dir: b.dir, Scope: processgroup.OwnTree, Stdin: strings.NewReader("typed\n"), Stdout: input, Stderr: os.Stderr,
	}))
	b.t.Cleanup(func() {
		b.program.Kill()
		output.Close()
	})
}

func (b *bench) await(what string, condition func() bool) {
	b.t.Helper()
	for began := time.Now(); !condition(); time.Sleep(time.Millisecond) {
		if time.Since(began) > patience {
			b.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (b *bench) wantLine(want string) {
	b.t.Helper()
	if b.output.Scan(); !strings.Contains(b.output.Text(), want) {
		b.t.Fatalf("the service printed %q, want %q", b.output.Text(), want)
	}
}

func (b *bench) accept() {
	must(0, b.broker.SetDeadline(time.Now().Add(patience)))
	conn := must(b.broker.Accept())
	b.conn = conn
	b.t.Cleanup(func() { conn.Close() })
}

func (b *bench) stored(id string) bool {
	return slices.Contains(findOrders(must(os.ReadFile(filepath.Join(b.dir, "orders.txt")))), id)
}

// holdBeforeStore learns a worker's steps, and holds it before it stores an input.
func (b *bench) holdBeforeStore(child bool, args ...string) (input string) {
	b.start(append(args, b.broker.Addr().String())...)
	b.accept()
	for _, id := range []string{"order-1", "order-2"} {
		b.BeginSample()
		fmt.Fprintln(b.conn, id)
		b.wantLine("stored " + id)
		b.await("the sample's last call", func() bool {
			if why, found := b.untraced.Load("app-1"); found && strings.Contains(why.(string), "operation not permitted") {
				b.t.Skip(why)
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			return slices.ContainsFunc(b.recording.calls, func(c *call) bool { return strings.HasSuffix(c.Target, ".done") })
		})
		b.EndSample(id)
	}
	want := []Step{
		{Key: "app/queue/write/1", Service: "app", Name: "the write to queue", Medium: appnote.TCPConnection, Child: child},
		{Key: "app/file:orders.txt/write/1", Service: "app", Name: "the write to the file orders.txt", Medium: appnote.FileData, Child: child},
		{Key: "app/file:*.done/link/1", Service: "app", Name: "the link to the file *.done", Child: child},
	}
	got := b.Learn()
	for i := range got {
		got[i].Continues = false // Go moves goroutines between threads
	}
	if !slices.Equal(got, want) {
		b.t.Fatalf("learned %+v, want %+v", got, want)
	}
	hits := make(chan Hit, 1)
	b.Arm(want[1].Key, func(hit Hit) { hits <- hit })
	for n := 3; ; n++ { // an input can overtake the order to ask
		input = fmt.Sprint("order-", n)
		fmt.Fprintln(b.conn, input)
		b.await("a hit or an effect", func() bool { return len(hits) > 0 || b.stored(input) })
		if len(hits) > 0 {
			break
		}
		b.wantLine("stored " + input)
	}
	if hit := <-hits; hit != (Hit{Instance: "app-1", Input: input}) {
		b.t.Fatalf("hit %+v, want one for %s", hit, input)
	}
	return input
}

func TestLauncherIsTransparent(t *testing.T) {
	t.Setenv("COLOUR", "red")
	for _, c := range []struct{ script, prints, ends string }{
		{`read x; echo "$x $COLOUR [$PESTLE_TRACE_GATE]"`, "typed red []", "exit status 0"},
		{`sleep 600 & echo piped | cat; exit 7`, "piped", "exit status 7"},
		{`echo bye; kill -USR1 $$`, "bye", "signal: user defined signal 1"},
		{`echo bye; kill -KILL $$`, "bye", "signal: killed"},
	} {
		b := newBench(t)
		b.start("sh", "-c", c.script)
		b.wantLine(c.prints)
		err := b.program.Wait()
		if b.program.State().String() != c.ends {
			t.Errorf("%s: ended with %v, want %s", c.script, err, c.ends)
		}
	}
	b := newBench(t)
	b.start("no-such-program")
	b.wantLine("start no-such-program")
}

func TestServiceRunsWhereTracingIsRefused(t *testing.T) {
	b := newBench(t)
	b.start(Command(self(), b.dir, "inner", "app", []string{"echo", "running"})...) // a process can have only one tracer
	b.wantLine("running")
	b.await("the reason", func() bool {
		why, _ := b.untraced.Load("inner")
		return strings.Contains(fmt.Sprint(why), "ptrace is not allowed")
	})
}

func TestStopSignalArrivesOnceAndOutlastsTheShell(t *testing.T) {
	b := newBench(t)
	b.start("sh", "-c", `"$0" signals; true`, self())
	b.wantLine("ready")
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGWINCH, syscall.SIGTERM, syscall.SIGWINCH} {
		must(0, b.program.Tree.Signal(sig))
		b.wantLine(sig.String())
	}
}

func TestStopSignalGoesOnlyToTheMainProcess(t *testing.T) {
	b := newBench(t)
	b.start("sh", "-c", `trap 'kill -WINCH $!' TERM; "$0" signals & while :; do wait; done`, self())
	b.wantLine("ready")
	must(0, b.program.Tree.Signal(syscall.SIGTERM))
	b.wantLine(syscall.SIGWINCH.String())
}

func TestHoldStopsOneThreadAndSurvivesAPause(t *testing.T) {
	b := newBench(t)
	input := b.holdBeforeStore(false, "sh", "-c", `"$0" worker "$1"; true`, self())
	must(0, b.program.Tree.Signal(syscall.SIGSTOP))
	must(0, b.program.Tree.AwaitStopped())
	for _, p := range processgroup.List() {
		if p.Session != b.program.Process.Pid || p.PID == p.Session {
			continue
		}
		for _, thread := range must(procfs.AllThreads(p.PID)) {
			if state := must(thread.Stat()).State; state == "S" {
				t.Errorf("thread %d is not stopped", thread.PID)
			}
		}
	}
	must(0, b.program.Tree.Signal(syscall.SIGCONT))
	if b.OthersWrote() {
		t.Error("OthersWrote is true for an idle service")
	}
	fmt.Fprintln(b.conn, "ping")
	b.await("another thread's write", b.OthersWrote)
	if b.stored(input) {
		t.Error("the held write was made")
	}
	b.Release()
	b.wantLine("stored " + input)
}

func TestHeldWriteNeverHappensAfterAKill(t *testing.T) {
	for name, kill := range map[string]func(*bench) error{
		"tree":     func(b *bench) error { return b.program.Tree.Signal(syscall.SIGKILL) },
		"launcher": func(b *bench) error { return b.program.Process.Kill() },
		"process":  (*bench).KillProcess,
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			input := b.holdBeforeStore(false, self(), "worker")
			must(0, kill(b))
			b.Release()
			b.await("the service's end", func() bool { return !b.program.Tree.Alive() })
			err := b.program.Wait()
			if fmt.Sprint(err) != "signal: killed" || b.stored(input) {
				t.Errorf("ended with %v; stored: %v", err, b.stored(input))
			}
		})
	}
}

func TestPassMakesOnlyTheHeldWrite(t *testing.T) {
	b := newBench(t)
	input := b.holdBeforeStore(false, self(), "worker")
	b.Pass()
	b.await("the held write", func() bool { return b.stored(input) })
	fmt.Fprintln(b.conn, "ping")
	b.await("another thread's write", b.OthersWrote)
	if _, err := os.Stat(filepath.Join(b.dir, input+".done")); err == nil {
		t.Error("the thread went on after its write")
	}
	b.Release()
	b.wantLine("stored " + input)
}

func TestKillProcessSparesThePool(t *testing.T) {
	b := newBench(t)
	input := b.holdBeforeStore(true, self(), "pool")
	must(0, b.KillProcess())
	b.wantLine("signal: killed")
	b.accept()
	fmt.Fprintln(b.conn, "order-0")
	b.wantLine("stored order-0")
	if b.stored(input) {
		t.Error("the held write was made")
	}
}

func TestCloseFreesAHeldThread(t *testing.T) {
	b := newBench(t)
	input := b.holdBeforeStore(false, self(), "worker")
	must(0, b.Close())
	b.wantLine("stored " + input)
}

func TestUnknownPeersAreNamed(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	for address, want := range map[string]string{
		listener.Addr().String(): must(must(procfs.Self()).Comm()), "127.0.0.1:5432": "PostgreSQL", "/no/socket": "/no/socket",
	} {
		if got := guessPeer(address); got != want {
			t.Errorf("%s is named %q, want %q", address, got, want)
		}
	}
}
