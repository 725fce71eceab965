package sender

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/internal/curl"
	"pestle/internal/processgroup"
	"pestle/internal/testport"
	"pestle/services"
	"pestle/workload"
)

func try(counter uint64, body string, within time.Duration) workload.Effect {
	return workload.Effect{
		Kind: workload.FxSend, Deadline: stream.Now() + int64(within),
		Sends: []workload.Send{{ID: workload.ID{Producer: 1, Counter: counter}, Try: 1, Body: []byte(body)}},
	}
}

// client makes each try in the background, as a producer does.
type client struct {
	*Sender
	events chan workload.Event
}

func (c client) Carry(try workload.Effect) {
	go func() {
		e := workload.Event{Kind: workload.EvAck, ID: try.Sends[0].ID}
		if _, refused, err := c.Send(context.Background(), try); err != nil {
			e.Kind, e.Text = workload.EvUnknown, err.Error()
			if refused {
				e.Kind = workload.EvFail
			}
		}
		c.events <- e
	}()
}

// open returns a client, and a function that checks its next outcome.
func open(t *testing.T, send services.Send, config Config) (client, func(uint64, workload.EventKind)) {
	events := make(chan workload.Event, 16)
	c, err := Open(&services.Application{Send: &send}, strings.TrimPrefix(config.Environment(), Variable+"="))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return client{c, events}, func(counter uint64, kind workload.EventKind) {
		t.Helper()
		if e := <-events; e.ID.Counter != counter || e.Kind != kind {
			t.Fatalf("input %d has the outcome %d (%s), want input %d with %d", e.ID.Counter, e.Kind, e.Text, counter, kind)
		}
	}
}

func script(t *testing.T, text string) Config {
	dir := t.TempDir()
	return Config{Command: processgroup.Invocation{Args: []string{"sh", "-c", text}, Dir: dir}, Answered: filepath.Join(dir, "answered")}
}

const obeys = `while read -r line; do eval "$line"; done`

func TestProgramOutcomes(t *testing.T) {
	c, expect := open(t, services.Send{AnswerWithin: int64(time.Minute)}, script(t, obeys))
	for _, step := range []struct {
		line string
		want workload.EventKind
	}{
		{"echo connecting; echo refusedness; echo accepted", workload.EvAck},
		{"echo refused: full", workload.EvFail},
		{"echo unknown", workload.EvUnknown},
		{"exit 1", workload.EvUnknown},
		{"echo accepted after a restart", workload.EvAck},
	} {
		c.Carry(try(1, step.line, time.Minute))
		expect(1, step.want)
	}
}

func TestLateAnswerBelongsToItsOwnInput(t *testing.T) {
	p := &program{Config: script(t, obeys), within: time.Minute, log: io.Discard, inputs: make(chan input)}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- p.supervise(ctx) }()
	defer func() { cancel(); <-done }()
	blocked := input{"until [ -e go ]; do sleep 0.01; done; echo accepted\n", make(chan answer, 1)}
	p.inputs <- blocked
	if err := p.send(ctx, try(2, "echo accepted", 20*time.Millisecond)); err == nil || !strings.HasPrefix(err.Error(), "not sent") {
		t.Errorf("behind a blocked call: %v", err)
	}
	if err := os.WriteFile(filepath.Join(p.Command.Dir, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	err := p.send(ctx, try(3, "echo refused third", time.Minute))
	if late := <-blocked.answer; late.outcome != accepted || err == nil || err.Error() != "third" {
		t.Errorf("the blocked input got %v, and the next one %v", late, err)
	}
}

func TestUnusableProgram(t *testing.T) {
	for _, c := range []struct {
		script, want string
		within       time.Duration
	}{
		{"cat >/dev/null", "flush its output", time.Millisecond},
		{"exit 7", "exit status 7", time.Minute},
		{"while read x; do echo accepted; echo accepted; done", "when it had no input", time.Minute},
	} {
		client, _ := open(t, services.Send{AnswerWithin: int64(c.within)}, script(t, c.script))
		client.Carry(try(1, "x", time.Minute))
		if <-client.Failed(); !strings.Contains(client.Err().Error(), c.want) {
			t.Errorf("%s: %v", c.script, client.Err())
		}
	}
}

func TestHTTPOutcomes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		status, _ := strconv.Atoi(string(body))
		if key := r.Header.Get("Key"); status == 0 || r.URL.Path != "/"+key || !strings.HasPrefix(key, "producer-1-") {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(status)
	}))
	defer server.Close()
	send := services.Send{HTTP: &services.SendHTTP{Method: "PUT", Accepted: []int{303}, Refused: []int{503}, Unknown: []int{202}}}
	down := Request{URL: "http://" + testport.Address(t)}
	c, expect := open(t, send, Config{Requests: []Request{down, {server.URL + "/{id}", map[string]string{"Key": "{id}"}}}})
	const ack, fail, unsure = workload.EvAck, workload.EvFail, workload.EvUnknown
	for _, step := range []struct {
		input  uint64
		status string
		want   workload.EventKind
	}{
		{1, "201", ack}, {2, "303", ack}, {3, "202", unsure}, {3, "500", unsure},
		{4, "422", fail}, {4, "503", fail}, {4, "409", fail},
		{5, "0", unsure}, {5, "409", ack},
	} {
		c.Carry(try(step.input, step.status, time.Minute))
		expect(step.input, step.want)
	}
	c, expect = open(t, send, Config{Requests: []Request{{server.URL + "/{id}", map[string]string{"Key": "${TEST_ROLE}-1-1"}}}})
	for value, want := range map[string]workload.EventKind{"": fail, "producer": ack} {
		t.Setenv("TEST_ROLE", value)
		c.Carry(try(1, "201", time.Minute))
		expect(1, want)
	}
	c, expect = open(t, send, Config{Requests: []Request{down}})
	c.Carry(try(1, "201", time.Minute))
	expect(1, fail)
}

func FuzzParseAnswer(f *testing.F) {
	f.Add("refused: no\r\n")
	f.Add("accepted")
	f.Fuzz(func(t *testing.T, line string) {
		if a, ok := parseAnswer(line); ok && (a.err() == nil) != strings.HasPrefix(line, accepted) {
			t.Errorf("%q reads as %+v", line, a)
		}
	})
}

func TestAnExpiredLoginIsRenewedAndTheReturnedIDIsReported(t *testing.T) {
	logins := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/login":
			logins++
			_, _ = io.WriteString(w, `{"token": `+strconv.Itoa(logins)+`}`)
		case r.Header.Get("Token") == "1":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			_, _ = io.Copy(w, r.Body)
		}
	}))
	defer server.Close()
	before, _ := curl.ParseAll([]string{"curl " + server.URL + "/login"})
	h := services.SendHTTP{Method: "POST", Before: []string{"login"}, Returns: "job.id"}
	c := newCaller(h, workload.Input{}, []Request{{server.URL, map[string]string{"Token": "{answer.token}"}}}, before)
	for _, step := range []struct{ body, want string }{
		{`{"job": {"id": 7}}`, "[] HTTP 401 Unauthorized"},
		{`{"job": {"id": 7}}`, "[7] <nil>"},
		{`{}`, "[] no id in the field job.id of HTTP 200 OK {}"},
	} {
		ids, err := c.send(t.Context(), try(1, step.body, time.Minute))
		if got := fmt.Sprint(ids, " ", err); got != step.want {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}

func TestATryThatIsLateAfterItsPreparationSendsNothing(t *testing.T) {
	var inputs atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/orders" {
			inputs.Add(1)
		}
	}))
	defer server.Close()
	before := []curl.Request{{Method: http.MethodPost, URL: server.URL + "/login"}}
	c := newCaller(services.SendHTTP{Method: http.MethodPost, Before: []string{"login"}}, workload.Input{Keys: 1}, []Request{{URL: server.URL + "/orders"}}, before)
	for _, within := range []time.Duration{-time.Second, time.Hour} {
		if _, err := c.send(t.Context(), try(1, "order", within)); (err == nil) != (within > 0) {
			t.Errorf("a try with %v left: %v", within, err)
		}
	}
	if got := inputs.Load(); got != 1 {
		t.Errorf("the input has arrived %d times", got)
	}
}
