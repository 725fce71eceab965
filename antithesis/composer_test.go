package antithesis

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/reports/sdk"
)

func newStage(t *testing.T, settings Settings) *commandEnv {
	t.Helper()
	t.Setenv(sdk.OutputVariable, "")
	settings.State = t.TempDir()
	g, err := open(settings, "test")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := g.assertions.Close(); err != nil {
			t.Error(err)
		}
	})
	return g
}

func TestSettings(t *testing.T) {
	s, err := FromEnvironment(func(string) string { return "" })
	if err != nil || !slices.Equal(s.TCP, []string{"127.0.0.1:4150"}) || !slices.Equal(s.HTTP, []string{"127.0.0.1:4151"}) || s.State != "/run/pestle" || s.Drain != 2*time.Minute {
		t.Errorf("defaults %+v, %v", s, err)
	}
	for _, c := range []struct{ tcp, http, drain, want string }{
		{"a:1,b:1,c:1", "a:2,b:2,c:2", "90s", ""},
		{"a:1,b:1", "a:2", "", "the same number of brokers, but they list 2 and 1"},
		{"a", "a:2", "", "PESTLE_NSQD_TCP: address a: missing port"},
		{"a:1", "a:2", "soon", `PESTLE_DRAIN_WITHIN is "soon"`},
		{"a:1", "a:2", "1ms", "must be a duration of at least 1s"},
	} {
		_, err := FromEnvironment(func(name string) string {
			return map[string]string{VariableTCP: c.tcp, VariableHTTP: c.http, VariableDrain: c.drain}[name]
		})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Test commands that run concurrently never share a producer or consumer, and the channel
// "ordered" has only one consumer.
func TestActors(t *testing.T) {
	g := newStage(t, Settings{})
	var mu sync.Mutex
	names := map[string]int{}
	var all sync.WaitGroup
	for range 20 {
		for _, recruit := range []func() (*actor, error){g.newProducer, func() (*actor, error) { return g.newSharedConsumer(50) }} {
			all.Go(func() {
				a, err := recruit()
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				defer mu.Unlock()
				names[a.name]++
			})
		}
	}
	all.Wait()
	for n := 1; n <= 20; n++ {
		for _, name := range []string{fmt.Sprintf("producer-%d", n), fmt.Sprintf("consumer-shared-%d", n)} {
			if names[name] != 1 {
				t.Errorf("%s is there %d times", name, names[name])
			}
		}
	}
	first, err := g.orderedConsumer()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.orderedConsumer(); !errors.Is(err, errLocked) {
		t.Errorf("a second consumer of the ordered channel: %v", err)
	}
	first.release()
	again, err := g.orderedConsumer()
	if err != nil {
		t.Fatal(err)
	}
	again.release()
	if left, err := filepath.Glob(filepath.Join(g.State, "actors", ".new-*")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// A malformed description file of a producer or consumer causes an error that names the
// file.
func TestADamagedActor(t *testing.T) {
	for _, c := range []struct{ content, want string }{
		{"", "EOF"},
		{`{"topic":"x"`, "unexpected EOF"},
		{`{"topic":"x","producers":[],"consumers":[]}`, "exactly one producer or consumer"},
		{`{"gear":5}`, `unknown field "gear"`},
		{strings.Repeat(" ", maxActor+1), "the limit is 65536"},
	} {
		g := newStage(t, Settings{})
		if err := os.WriteFile(g.path("producer-1"), []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := g.take("producer-1"); err == nil || !strings.Contains(err.Error(), "producer-1.json: ") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.40q: %v, want %s", c.content, err, c.want)
		}
	}
}

// healthyStats is the /stats response of a healthy broker.
const healthyStats = `{"node":1,"groups":[{"group":2,"role":"leader","term":3,"first":2,"commit":40,"applied":39,"last":41}],
"topics":[{"topic_name":"a","group":2,"leads":true,"depth":0,"message_count":42,"channels":[
 {"channel_name":"c","depth":2,"in_flight_count":3,"deferred_count":1,"message_count":42,"finished_below":36,
  "clients":[{"client_id":"x","ready_count":48,"in_flight_count":2},{"client_id":"y","ready_count":0,"in_flight_count":1,"message_count":3,"finish_count":1,"requeue_count":1}]}]}]}`

// Each change to the healthy /stats response fails the assertion with the given ID, and no other.
func TestHealth(t *testing.T) {
	for _, c := range []struct{ from, to, id, want string }{
		{},
		{`"commit":40`, `"commit":42`, "", ""}, // a healthy broker can learn of a commit before it stores the entry
		{`"applied":39`, `"applied":41`, "nothing is committed that is not in the log, nor applied that is not committed", "applied=41 commit=40 last=41"},
		{`"ready_count":48,"in_flight_count":2`, `"ready_count":1,"in_flight_count":21`, "a consumer has no more in flight than it asked for", "x has 21 in flight, but its highest RDY is 20"},
		{`"ready_count":48,"in_flight_count":2`, `"ready_count":48,"in_flight_count":21`, "a consumer has no more in flight than it asked for", "add up to 22"},
		{`"message_count":42,"finished_below"`, `"message_count":5,"finished_below"`, "a channel holds no more than it was given", "received=5 depth=2 in_flight=3 deferred=1"},
		{`"finished_below":36`, `"finished_below":42`, "a channel that has finished everything holds nothing", "finished_below=42"},
		{`{"topic_name":"a",`, `{"topic_name":"a","channels":null},{"topic_name":"a",`, "every topic, and every channel of it, is there once", "topic a is listed twice"},
		{`"first":2`, `"first":43`, "a log begins no later than it ends", "first=43"},
		{`"leader"`, `"follower"`, "a topic's leader also leads the topic's Raft group", "not its Raft group 2"},
		{`"message_count":3`, `"message_count":1`, "a consumer has not finished or requeued more messages than it received", "client y"},
	} {
		response := strings.Replace(healthyStats, c.from, c.to, 1)
		broker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, response) }))
		g := newStage(t, Settings{HTTP: []string{"127.0.0.1:1", strings.TrimPrefix(broker.URL, "http://")}})
		err := g.health(t.Context())
		broker.Close()
		if c.want == "" {
			if err != nil {
				t.Error(err)
			}
			continue
		}
		if !errors.Is(err, ErrViolation) || strings.Count(err.Error(), "violation") != 1 || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want one violation: %s", c.to, err, c.want)
		}
		logs, _ := filepath.Glob(filepath.Join(g.State, "sdk", "*.jsonl"))
		if len(logs) != 1 {
			t.Fatalf("assertion logs %q, want one", logs)
		}
		log, err := os.ReadFile(logs[0])
		if failed := `"id":"stats: ` + c.id + `","hit":true,"must_hit":true,"condition":false`; err != nil || !strings.Contains(string(log), failed) {
			t.Errorf("%s: the assertion log lacks %s (error: %v)", c.to, failed, err)
		}
	}
}

// For a killed consumer, an exit event is added just after the last line of its history. No
// event is added for a consumer that stopped gracefully or never started.
func TestKilled(t *testing.T) {
	g := newStage(t, Settings{})
	for name, notes := range map[string][]string{
		"consumer-shared-1": {history.NoteStarted, history.NoteTick},
		"consumer-shared-2": {history.NoteStarted, history.NoteStopped},
		"consumer-shared-3": {history.NoteStarted, history.NoteStopped, history.NoteStarted},
		"consumer-shared-4": nil,
	} {
		w, err := stream.OpenWriter(g.history(name), name)
		if err != nil {
			t.Fatal(err)
		}
		for i, what := range notes {
			if _, err := w.Append(history.Event{T: int64(10 * (i + 1)), Ev: history.Note, What: what}); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]int64{"consumer-shared-1": 21, "consumer-shared-2": 0, "consumer-shared-3": 31, "consumer-shared-4": 0} {
		got, err := g.killed(name)
		if err != nil || (want == 0) != (len(got) == 0) {
			t.Errorf("%s: %v, %v; want its end at %d", name, got, err, want)
			continue
		}
		if want != 0 && (got[0].T != want || got[0].What != history.NoteExited || got[0].Target != name) {
			t.Errorf("%s: %+v, want its end at %d", name, got[0], want)
		}
	}
}

// Every command declares each assertion exactly once, in its own log file.
func TestEveryCommandDeclaresTheCatalog(t *testing.T) {
	g := newStage(t, Settings{})
	again, err := open(g.Settings, "test")
	if err != nil {
		t.Fatal(err)
	}
	if err := again.assertions.Close(); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(g.State, "sdk", "test-*.jsonl"))
	if err != nil || len(files) != 2 {
		t.Fatalf("files %v, %v; want two", files, err)
	}
	for _, path := range files {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range assertions() {
			message, err := json.Marshal(a.Message)
			if err != nil || bytes.Count(content, append([]byte(`"id":`), message...)) != 1 {
				t.Errorf("%s does not declare %s once (%v)", path, message, err)
			}
		}
	}
}

// Setup fails without a broker, and the error says what to do.
func TestSetupWithoutABroker(t *testing.T) {
	g := newStage(t, Settings{HTTP: []string{"127.0.0.1:1"}})
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := g.setUp(ctx); err == nil || !strings.Contains(err.Error(), "start them, or correct PESTLE_NSQD_HTTP") {
		t.Errorf("error %v", err)
	}
}

// The checker's configuration covers every producer and consumer.
func TestTheCheckersConfig(t *testing.T) {
	g := newStage(t, Settings{})
	for _, recruit := range []func() (*actor, error){g.newProducer, g.newProducer, g.orderedConsumer, func() (*actor, error) { return g.newSharedConsumer(0) }} {
		a, err := recruit()
		if err != nil {
			t.Fatal(err)
		}
		a.release()
	}
	c, err := g.config()
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(c.Producers, []string{"producer-1", "producer-2"}) || len(c.Streams) != 2 ||
		!slices.Equal(c.Streams[0].Consumers, []string{"consumer-ordered-1"}) || !slices.Equal(c.Streams[1].Consumers, []string{"consumer-shared-1"}) {
		t.Errorf("config %+v", c)
	}
}
