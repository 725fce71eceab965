package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/scenarios"
	"pestle/workload"
)

// patience is the timeout for an event that a test expects.
const patience = 2 * time.Minute

func options(dir, name string, control io.Reader) Options {
	const ms = int64(time.Millisecond)
	return Options{
		Name: name, Dir: dir, Addresses: []string{"127.0.0.1:1"}, Control: control, Connect: connect,
		Plan: scenarios.Plan{Workload: scenarios.Workload{
			Topic: "orders", Tries: 3, Backoff: ms, Timeout: 5000 * ms, MsgTimeout: 5000 * ms,
			Producers: []scenarios.Producer{{Name: "producer-1", Interval: ms, Pending: 4, MinSize: 1, MaxSize: 20, Seed: 1}},
			Consumers: []scenarios.Consumer{{Name: "consumer-shared-1", Channel: "shared", InFlight: 3, RequeuePermille: 200, Seed: 1}},
		}},
	}
}

// eagerClient is a fake client that acknowledges every send and delivers a new message for each
// one the consumer responds to.
type eagerClient struct {
	report  func(workload.Event)
	counter uint64
}

func connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	c := &eagerClient{report: report}
	if config.Channel != "" {
		c.deliver()
	}
	return c, nil
}

func (c *eagerClient) Carry(e workload.Effect) {
	if e.Kind != workload.FxSend {
		c.deliver()
	}
	for _, s := range e.Sends {
		c.report(workload.Event{Kind: workload.EvAck, ID: s.ID, Try: s.Try})
	}
}

func (c *eagerClient) deliver() {
	c.counter++
	body, _ := workload.Message{ID: workload.ID{Producer: 1, Counter: c.counter}, Topic: "orders", Payload: []byte("hello")}.Encode()
	c.report(workload.Event{Kind: workload.EvDelivery, Delivery: workload.Delivery{
		Token: c.counter, Position: fmt.Sprintf("%016x", c.counter), Attempts: 1, Body: body}})
}

func (c *eagerClient) Stop() { c.report(workload.Event{Kind: workload.EvStop}) }

// process is a call of Run in a background goroutine.
type process struct {
	t       *testing.T
	control *io.PipeWriter
	tail    *stream.Tail
	cancel  context.CancelFunc
	ended   chan error
}

func start(t *testing.T, dir, name string) *process {
	t.Helper()
	reader, writer := io.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	p := &process{t: t, control: writer, tail: stream.NewTail(historyPath(dir, name)), cancel: cancel, ended: make(chan error, 1)}
	go func() { p.ended <- Run(ctx, options(dir, name, reader)) }()
	t.Cleanup(func() {
		cancel()
		_ = writer.Close()
		_ = p.tail.Close()
	})
	return p
}

func (p *process) say(command string) {
	p.t.Helper()
	if _, err := io.WriteString(p.control, command+"\n"); err != nil {
		p.t.Fatal(err)
	}
}

// await reads the history until n lines satisfy the given predicate.
func await(t *testing.T, tail *stream.Tail, n int, is func(history.Event) bool) {
	t.Helper()
	poll, end := time.NewTicker(time.Millisecond), time.After(patience)
	defer poll.Stop()
	for {
		select {
		case <-poll.C:
		case <-end:
			t.Fatal("the history does not say what was waited for")
		}
		events, err := tail.Read()
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			if is(e) {
				n--
			}
		}
		if n <= 0 {
			return
		}
	}
}

func (p *process) end(want error) {
	p.t.Helper()
	select {
	case err := <-p.ended:
		if !errors.Is(err, want) {
			p.t.Fatalf("ended with %v, want %v", err, want)
		}
	case <-time.After(patience):
		p.t.Fatal("does not end")
	}
}

func historyPath(dir, name string) string { return filepath.Join(dir, "history", name+".ndjson") }
func statePath(dir, name string) string   { return filepath.Join(dir, "state", name+".state") }

func kind(k history.Kind) func(history.Event) bool {
	return func(e history.Event) bool { return e.Ev == k }
}

func note(what string) func(history.Event) bool {
	return func(e history.Event) bool { return e.Ev == history.Note && e.What == what }
}

func TestProducerDrainsAndQuits(t *testing.T) {
	dir := t.TempDir()
	p := start(t, dir, "producer-1")
	await(t, p.tail, 20, kind(history.Ack))
	p.say("drain")
	await(t, p.tail, 1, note(history.NoteSentinel))
	await(t, p.tail, 1, note(history.NoteTick)) // the producer keeps running after the drain
	p.say("quit")
	p.end(nil)
	events := consistent(t, dir, "producer-1")
	if last := events[len(events)-1]; last.What != history.NoteStopped {
		t.Errorf("the last line is %+v, want stopped", last)
	}
}

// A restarted producer continues the numbering of its messages, history lines and restarts.
func TestProducerResumes(t *testing.T) {
	dir := t.TempDir()
	for range 3 {
		p := start(t, dir, "producer-1")
		await(t, p.tail, 5, func(e history.Event) bool { return e.Ev == history.Ack })
		p.cancel() // as SIGTERM does
		p.end(nil)
	}
	incarnations := 0
	for _, e := range consistent(t, dir, "producer-1") {
		if note(history.NoteStarted)(e) {
			if incarnations++; e.Try != incarnations {
				t.Errorf("incarnation %d calls itself %d", incarnations, e.Try)
			}
		}
	}
	if incarnations != 3 {
		t.Errorf("the history tells of %d incarnations, want 3", incarnations)
	}
}

func TestConsumerRecordsAndConfirms(t *testing.T) {
	dir := t.TempDir()
	p := start(t, dir, "consumer-shared-1")
	await(t, p.tail, 50, kind(history.Finish))
	p.say("drain") // a consumer ignores the "drain" command
	await(t, p.tail, 10, kind(history.Requeue))
	p.say("quit")
	p.end(nil)
	events := consistent(t, dir, "consumer-shared-1")
	if last := events[len(events)-1]; last.What != history.NoteStopped {
		t.Errorf("the last line is %+v, want stopped", last)
	}
}

func TestEndsWithTheHarness(t *testing.T) {
	p := start(t, t.TempDir(), "producer-1")
	await(t, p.tail, 1, kind(history.Attempt))
	if err := p.control.Close(); err != nil {
		t.Fatal(err)
	}
	p.end(ErrHarnessGone)
}

func TestUnknownCommand(t *testing.T) {
	p := start(t, t.TempDir(), "producer-1")
	p.say("dance")
	if err := <-p.ended; err == nil || err.Error() != `standard input: unknown command "dance": must be hush, send, skip, rush, rush-long, flood, malformed, twice, first-copy, second-copy, hold, release, postpone, resume, probe, drain or quit` {
		t.Errorf("ended with %v", err)
	}
}

// consistent checks a process's state file against its history: each line of the state file
// has a matching history line, in order, and each message number has only one checksum.
func consistent(t *testing.T, dir, name string) []history.Event {
	t.Helper()
	before, err := os.ReadFile(historyPath(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	if err := Reconcile(options(dir, name, nil).Plan, dir, name); err != nil {
		t.Fatal(err)
	}
	after, err := os.ReadFile(historyPath(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	if len(before) != len(after) {
		t.Errorf("%s: reconciling changed its history:\n%s", name, after[min(len(before), len(after)):])
	}
	events, err := stream.ReadFile(historyPath(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	sums := map[string]string{}
	for _, e := range events {
		if e.Ev != history.Attempt {
			continue
		}
		if had, again := sums[e.ID]; again && had != e.Sum {
			t.Errorf("%s was two messages: %s and %s", e.ID, had, e.Sum)
		}
		sums[e.ID] = e.Sum
	}
	return events
}

func TestReconcileWritesWhatIsMissing(t *testing.T) {
	dir := t.TempDir()
	write(t, statePath(dir, "consumer-shared-1"), "producer-1-1, 0001\nproducer-1-2, 0002\nproducer-1-3, 00")
	write(t, historyPath(dir, "consumer-shared-1"), `{"seq":1,"t":5,"src":"consumer-shared-1","ev":"note","what":"started","try":1}
{"seq":2,"t":6,"src":"consumer-shared-1","ev":"consume","id":"producer-1-1","pos":"0001"}
{"seq":3,"t":7,"src":"consumer-sh`)
	if err := Reconcile(options(dir, "", nil).Plan, dir, "consumer-shared-1"); err != nil {
		t.Fatal(err)
	}
	events, err := stream.ReadFile(historyPath(dir, "consumer-shared-1"))
	if err != nil || len(events) != 4 {
		t.Fatalf("got %+v, %v", events, err)
	}
	if e := events[2]; e.Ev != history.Consume || e.ID != "producer-1-2" || e.Pos != "0002" || e.Seq != 3 {
		t.Errorf("rebuilt %+v", e)
	}
	if e := events[3]; !note(history.NoteReplayed)(e) || e.ID != "producer-1-2" {
		t.Errorf("after it comes %+v", e)
	}
	state, err := os.ReadFile(statePath(dir, "consumer-shared-1"))
	if want := "producer-1-1, 0001\nproducer-1-2, 0002\n"; err != nil || string(state) != want {
		t.Errorf("the state file holds %q, %v, want %q", state, err, want)
	}
	consistent(t, dir, "consumer-shared-1")
}

func TestDamageNamesFileAndLine(t *testing.T) {
	const started = `{"seq":1,"t":5,"src":"producer-1","ev":"note","what":"started","try":1}` + "\n"
	const attempt = `{"seq":2,"t":6,"src":"producer-1","ev":"attempt","id":"producer-1-1","try":1}` + "\n"
	for name, c := range map[string]struct{ state, history, want string }{
		"a damaged state line":   {"producer-1-1, attempt\nproducer-1-1\n", started, "STATE: line 2: expected <id>, …"},
		"an impossible one":      {"producer-1-1, ack\n", started, "STATE: line 1: message producer-1-1 is recorded as acknowledged, but was never attempted"},
		"a damaged history line": {"", started + "{}\n", `HISTORY:2: key "seq" is missing`},
		"no state line":          {"", started + attempt, "HISTORY:2: attempt of producer-1-1 is missing from the state file"},
		"contradicting lines": {"producer-1-1, attempt\nproducer-1-1, attempt\n",
			started + attempt + strings.NewReplacer(`:2,`, `:3,`, "attempt", "ack").Replace(attempt),
			"STATE:2 contradicts HISTORY:3: the state file has attempt of producer-1-1, try 2, but the history has ack of producer-1-1, try 1"},
	} {
		dir := t.TempDir()
		write(t, statePath(dir, "producer-1"), c.state)
		write(t, historyPath(dir, "producer-1"), c.history)
		err := Run(t.Context(), options(dir, "producer-1", strings.NewReader("")))
		want := strings.NewReplacer("STATE", statePath(dir, "producer-1"), "HISTORY", historyPath(dir, "producer-1")).Replace(c.want)
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v\nwant %s …", name, err, want)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for want, change := range map[string]func(*Options){
		`plan: there is no producer or consumer "producer-9"`:                         func(o *Options) { o.Name = "producer-9" },
		`producer-1: at least one broker address is required`:                         func(o *Options) { o.Addresses = nil },
		`producer-1: address of broker-2: address 127.0.0.1: missing port in address`: func(o *Options) { o.Addresses[0] += ",127.0.0.1" },
		`plan: producer-1: tries is 0; it must be 1 to `:                              func(o *Options) { o.Plan.Workload.Tries = 0 },
		`create the run directory: mkdir /dev/null: not a directory`:                  func(o *Options) { o.Dir = "/dev/null" },
	} {
		o := options(t.TempDir(), "producer-1", nil)
		change(&o)
		if err := Run(t.Context(), o); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s …", err, want)
		}
	}
}

// Each producer's broker list starts at a different broker.
func TestBrokers(t *testing.T) {
	for name, want := range map[string]string{"producer-1": "1 2 3", "producer-3": "3 1 2", "producer-5": "2 3 1", "consumer-shared-1": "1 2 3"} {
		brokers, err := Options{Name: name, Addresses: []string{"h:1,h:2", "h:3"}}.brokers()
		got := ""
		for _, b := range brokers {
			got += " " + strings.TrimPrefix(b.Address, "h:")
			if b.Name != "broker-"+strings.TrimPrefix(b.Address, "h:") {
				t.Errorf("%+v", b)
			}
		}
		if err != nil || got[1:] != want {
			t.Errorf("%s: %v, %v, want %s", name, got, err, want)
		}
	}
}

// After a failed file write, the client process does nothing further; in particular, it
// sends nothing.
func TestFullDisk(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	writer, err := stream.OpenWriter(filepath.Join(t.TempDir(), "p.ndjson"), "p")
	if err != nil {
		t.Fatal(err)
	}
	b := &clientFiles{state: full, history: writer}
	defer b.close()
	var carried wires
	done, err := b.execute([]workload.Effect{
		{Kind: workload.FxState, Line: []byte("producer-1-1, attempt\n")},
		{Kind: workload.FxSend},
	}, &carried)
	if done || err == nil || !strings.Contains(err.Error(), "write the state file: write /dev/full: no space left") || len(carried) > 0 {
		t.Errorf("got %v, %v, and carried out %v", done, err, carried)
	}
}

type wires []workload.Effect

func (w *wires) Carry(e workload.Effect) { *w = append(*w, e) }
func (w *wires) Stop()                   {}

func write(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}
