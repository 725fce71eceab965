package external

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/systems"
	"pestle/workload"
)

// replying returns a program that gives the answers in order, and a function that returns the
// requests that it has read. Further requests get an empty answer.
func replying(t *testing.T, answers ...string) (Program, func() string) {
	program := script(`n=0; while read -r r; do n=$((n+1)); printf '%s\n' "$r" >> requests; printf '{"id":%d%s}\n' $n "$1"; [ $# = 0 ] || shift; done`)
	program.Command, program.Dir = append(append(program.Command, "sh"), answers...), t.TempDir()
	return program, func() string {
		text, _ := os.ReadFile(filepath.Join(program.Dir, "requests"))
		return regexp.MustCompile(`"within_ms":\d+`).ReplaceAllString(string(text), `"within_ms":N`)
	}
}

func connect(t *testing.T, program Program, o Options, config workload.ClientConfig) (*Client, func(workload.EventKind) workload.Event) {
	t.Helper()
	config.Brokers, config.Topic, config.MsgTimeout = []workload.Broker{{Name: "broker-1", Address: "127.0.0.1:4150"}}, "t", int64(5*time.Second)
	events := make(chan workload.Event, 100)
	c, err := Connect(t.Context(), program, o, config, func(e workload.Event) { events <- e })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Stop(); _ = c.Close() })
	return c, func(want workload.EventKind) workload.Event {
		t.Helper()
		e := <-events
		for e.Kind == workload.EvFinishPending || e.Kind == workload.EvFinishTaken { // they depend on the machine
			e = <-events
		}
		if e.Kind != want {
			t.Fatalf("event %+v, want the kind %d", e, want)
		}
		return e
	}
}

func wantRequests(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, line := range want {
		if !strings.Contains(got, line+"\n") {
			t.Errorf("no request ends with\n%s\nin:\n%s", line, got)
		}
	}
}

const broker = `{"name":"broker-1","address":"127.0.0.1:4150","host":"127.0.0.1","port":4150}`

func TestOnlyARefusalIsADefiniteFailure(t *testing.T) {
	program, requests := replying(t, `,"protocol":1,"can":["defer"]`, `,"positions":["0/9"]`, `,"error":"no route","refused":true`, `,"error":"timeout"`, `,"error":""`)
	c, next := connect(t, program, Options{System: "nsq"}, workload.ClientConfig{Name: "producer-1", Channels: []string{"a"}})
	one := workload.Send{ID: workload.ID{Producer: 1, Counter: 42}, Try: 2, Body: []byte("PSTL")}
	send := workload.Effect{Kind: workload.FxSend, Topic: "t", Sends: []workload.Send{one}, Deadline: stream.Now() + int64(time.Hour)}
	for _, want := range []workload.EventKind{workload.EvAck, workload.EvFail, workload.EvUnknown, workload.EvUnknown} {
		c.Carry(send)
		if e := next(want); want == workload.EvAck && e.Position != "0/9" {
			t.Errorf("the ack has the position %q", e.Position)
		}
	}
	wantRequests(t, requests(),
		`{"id":1,"op":"hello","protocol":1,"role":"producer","name":"producer-1","system":"nsq","brokers":[`+broker+`],"channels":["a"],"lease_ms":5000,"settings":{},"topic":"t"}`,
		`{"id":2,"op":"send","topic":"t","bodies":["UFNUTA=="],"keys":["producer-1-42"],"try":"producer-1-42.2","delay_ms":0,"within_ms":N}`)
	if send.Delay = 1; c.Check(send) != nil {
		t.Error("a deferred send is refused although the program can defer")
	}
	if send.Sends = append(send.Sends, one); !errors.Is(c.Check(send), errors.ErrUnsupported) {
		t.Error("a batch is accepted although the program cannot send one")
	}
}

func TestConsumerReopensAndAnswers(t *testing.T) {
	const delivery = `,"deliveries":[{"handle":[1,"a"],"body":"UFNUTA==","position":"7"}]`
	program, requests := replying(t, `,"protocol":1,"can":["requeue"]`, ``, `,"error":"lost"`, ``, delivery, ``, delivery)
	var log strings.Builder
	program.Stderr = &log
	c, next := connect(t, program, Options{}, workload.ClientConfig{Name: "consumer-a-1", Channel: "a", InFlight: 1})
	next(workload.EvConnected)
	next(workload.EvDisconnected)
	if !strings.Contains(log.String(), "cannot read from broker-1: lost") {
		t.Errorf("the log is %q", log.String())
	}
	next(workload.EvConnected)
	first := next(workload.EvDelivery).Delivery
	c.Carry(workload.Effect{Kind: workload.FxRequeue, Token: first.Token, Delay: int64(50 * time.Millisecond)})
	second := next(workload.EvDelivery).Delivery
	if first.AskedAt == 0 || second.AskedAt < first.AskedAt {
		t.Errorf("the deliveries were asked for at %d and %d", first.AskedAt, second.AskedAt)
	}
	if string(first.Body) != "PSTL" || first.Attempts != 1 || second.Attempts != 2 {
		t.Errorf("deliveries %+v and %+v", first, second)
	}
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: second.Token})
	for deadline := time.Now().Add(2 * time.Minute); !strings.Contains(requests(), `"finish"`) && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	c.Stop()
	next(workload.EvDisconnected)
	next(workload.EvStop)
	wantRequests(t, requests(),
		`"in_flight":1,"lease_ms":5000,"settings":{},"consumed":[],"topic":"t","channel":"a"}`,
		`{"id":4,"op":"open","broker":`+broker+`}`,
		`{"id":5,"op":"fetch","most":1,"wait_ms":50}`,
		`{"id":6,"op":"requeue","delay_ms":50,"handle":[1,"a"]}`,
		`{"id":8,"op":"finish","handle":[1,"a"]}`)
}

func TestMissingDeliveryCountIsNotBlamedOnTheBroker(t *testing.T) {
	program, _ := replying(t, `,"protocol":1`, ``, `,"deliveries":[{"handle":1,"body":"","position":"7"}]`)
	c, _ := connect(t, program, Options{CountsAttempts: true}, workload.ClientConfig{Channel: "a", InFlight: 1})
	<-c.Failed()
	wantBroken(t, c.Err(), `no "attempts"`)
}

// The history stores a round as a number from 0 to 2^31-1, where 0 means unknown.
func TestUnknownRoundIsRecordedAsZero(t *testing.T) {
	for given, want := range map[int]int{0: 0, -1: 0, 3: 3} {
		got := -1
		reportEvent(Answer{Event: EventAssigned, Position: "0/4", Round: given}, func(e workload.Event) { got = e.Try })
		if got != want {
			t.Errorf("round %d is recorded as %d, want %d", given, got, want)
		}
	}
}

func TestAdmin(t *testing.T) {
	program, requests := replying(t, `,"protocol":1`, `,"ready":true,"version":"1.12"`, `,"error":"bad name","refused":true`,
		`,"leader":"broker-1","left":{"a":3}`, `,"leader":"127.0.0.1"`)
	nodes := []systems.Node{{Name: "broker-1", Endpoints: systems.Endpoints{TCP: "127.0.0.1:4150"}}}
	a, err := StartAdmin(t.Context(), program, Options{}, nodes)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = a.Close() }()
	if r, err := a.Ready(t.Context(), nodes[0]); err != nil || r != (Readiness{Ready: true, Version: "1.12"}) {
		t.Errorf("ready: %+v, %v", r, err)
	}
	if err := a.Create(t.Context(), nodes[0], "t", ""); !errors.Is(err, systems.ErrRefused) {
		t.Errorf("create: %v", err)
	}
	if s, err := a.Survey(t.Context(), nodes, "t"); err != nil || s.Leader != "broker-1" || s.Left["a"] != 3 {
		t.Errorf("survey: %+v, %v", s, err)
	}
	_, err = a.Survey(t.Context(), nodes, "t")
	wantBroken(t, err, `names the node "127.0.0.1"`)
	wantRequests(t, requests(), `{"id":3,"op":"create","topic":"t","channel":"","node":`+broker+`}`)
}

func TestOnlyAProgramThatAsksGetsOrderingKeys(t *testing.T) {
	one := workload.Send{ID: workload.ID{Producer: 1, Counter: 42}, Try: 1, Body: []byte("PSTL"), Key: "key-2"}
	send := workload.Effect{Kind: workload.FxSend, Topic: "t", Sends: []workload.Send{one}, Deadline: stream.Now() + int64(time.Hour)}
	for can, want := range map[string]string{`"ordering_keys"`: `"ordering_keys":["key-2"],`, "": ""} {
		program, requests := replying(t, `,"protocol":1,"can":[`+can+`]`)
		c, next := connect(t, program, Options{}, workload.ClientConfig{Name: "producer-1"})
		c.Carry(send)
		next(workload.EvAck)
		wantRequests(t, requests(), `"keys":["producer-1-42"],`+want+`"try":"producer-1-42.1","delay_ms":0,"within_ms":N}`)
		c.needsKeys = true
		if err := c.Check(send); errors.Is(err, errors.ErrUnsupported) != (can == "") {
			t.Errorf("a program that can [%s], in a scenario that needs keys: %v", can, err)
		}
	}
}
