package antithesis

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/checker"
	"pestle/history"
)

const second = int64(time.Second)

// counted returns a window of a minute on a virtual clock. Each second, the clients see the events of broker.
func counted(t *testing.T, property string, broker func(n int) []history.Event) window {
	t.Helper()
	w, n := newWindow(property, 100*second, time.Minute), 0
	err := w.count(func() ([]history.Event, int64, error) {
		n++
		now, events := w.Began+int64(n)*second, broker(n)
		for i := range events {
			events[i].T += now
		}
		return events, now, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func messageID(n int) string { return fmt.Sprintf("producer-1-%d", n) }

func acksIf(isAcked func(n int) bool) func(int) []history.Event {
	return func(n int) []history.Event {
		if isAcked(n) {
			return []history.Event{{Ev: history.Ack, ID: messageID(n)}}
		}
		return []history.Event{{Ev: history.Fail, ID: messageID(n)}}
	}
}

// deliveries gives the channel "ordered" a new message each second, and "shared" what change makes of it.
func deliveries(change func(n int, e *history.Event)) func(int) []history.Event {
	return func(n int) []history.Event {
		e := history.Event{Ev: history.Consume, ID: messageID(n), Channel: ordered, Attempts: 1}
		other := e
		other.Channel = shared
		change(n, &other)
		return []history.Event{e, other}
	}
}

func TestProgress(t *testing.T) {
	const producer, consumer = checker.ProducerProgress, checker.ConsumerProgress
	for _, c := range []struct {
		name, property string
		broker         func(int) []history.Event
		want           string // a part of the violation; "" for a pass
	}{
		{"accepts", producer, acksIf(func(int) bool { return true }), ""},
		{"recovers just in time", producer, acksIf(func(n int) bool { return n > 50 }), ""},
		{"recovers too late", producer, acksIf(func(n int) bool { return n > 51 }), "acks for 9 messages in 1m0s"},
		{"never accepts again", producer, acksIf(func(int) bool { return false }), "acks for 0 messages"},
		{"accepts one message", producer, acksIf(func(n int) bool { return n == 1 }), "acks for 1 messages"},
		{"delivers", consumer, deliveries(func(int, *history.Event) {}), ""},
		{"never delivers again", consumer, func(int) []history.Event { return nil }, "channel ordered had a backlog, but delivered 0"},
		{"serves one channel", consumer, deliveries(func(_ int, e *history.Event) { e.Ev = history.Note }), "channel shared had a backlog, but delivered 0"},
		{"repeats one message", consumer, deliveries(func(_ int, e *history.Event) { e.ID = messageID(1) }), "delivered 1 messages"},
		{"delivered only earlier", consumer, deliveries(func(_ int, e *history.Event) { e.T = -90 * second }), "delivered 0"},
		{"delivered to a killed consumer", consumer, deliveries(func(_ int, e *history.Event) { e.Attempts = 0 }), "delivered 0"},
	} {
		p := judgeProgress(c.property, []window{counted(t, c.property, c.broker)}, second)
		err := violationOf(p)
		if c.want == "" && p.Status != checker.Pass {
			t.Errorf("a broker that %s: %s (%v), want a pass", c.name, p.Status, err)
		}
		if c.want != "" && (!errors.Is(err, ErrViolation) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("a broker that %s: %v, want a violation with %q", c.name, err, c.want)
		}
	}
}

func TestProgressNeedsEvidence(t *testing.T) {
	good := counted(t, checker.ProducerProgress, acksIf(func(int) bool { return true }))
	bad := counted(t, checker.ProducerProgress, acksIf(func(int) bool { return false }))
	for _, c := range []struct {
		name, property string
		windows        []window
		firstFault     int64
		want           checker.Status
	}{
		{"no fault", checker.ProducerProgress, []window{good}, never, checker.Inconclusive},
		{"a later fault", checker.ProducerProgress, []window{good}, good.Ended, checker.Inconclusive},
		{"a stall without a fault", checker.ProducerProgress, []window{bad}, never, checker.Fail},
		{"an earlier stall", checker.ProducerProgress, []window{bad, good}, second, checker.Fail},
		{"nothing to deliver", checker.ConsumerProgress, []window{bad}, second, checker.Inconclusive},
	} {
		if got := judgeProgress(c.property, c.windows, c.firstFault).Status; got != c.want {
			t.Errorf("%s: %s is %s, want %s", c.name, c.property, got, c.want)
		}
	}
}

func TestProgressChangesTheStatusOfTheVerdict(t *testing.T) {
	const pass, open, fail = checker.Pass, checker.Inconclusive, checker.Fail
	for _, c := range []struct {
		before       checker.Status
		reason       string
		result, want checker.Status
		wantReason   string
	}{
		{pass, "", pass, pass, ""},
		{pass, "", open, open, "producer-progress: why"},
		{pass, "", fail, fail, ""},
		{open, "a gap", pass, open, "a gap"},
		{open, "a gap", open, open, "a gap; producer-progress: why"},
		{open, "a gap", fail, fail, "a gap"},
		{fail, "", open, fail, ""},
	} {
		v := checker.Verdict{Status: c.before, Reason: c.reason, Properties: []checker.Property{{Slug: checker.ProducerProgress}}}
		v = withProperties(v, checker.Property{Slug: checker.ProducerProgress, Required: true, Status: c.result, Reason: "why"})
		if v.Status != c.want || v.Reason != c.wantReason {
			t.Errorf("%+v: %s (%s)", c, v.Status, v.Reason)
		}
	}
}

// A check in the middle of a test leaves two thirds of the time to the faults.
func TestWhenProgressIsDue(t *testing.T) {
	g := newStage(t, Settings{Drain: 2 * time.Minute, StopFaults: "stop-faults"})
	expect := func(seconds int64, want bool) {
		t.Helper()
		if due, err := g.isProgressDue(seconds * second); due != want || err != nil {
			t.Errorf("at %d s: due is %v (error: %v), want %v", seconds, due, err, want)
		}
	}
	expect(1000, false) // no driver has started
	if err := g.appendSighting(history.Event{T: 1000 * second, Ev: history.Note, What: history.NoteInstance}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = g.sightings.Close() }() // the test has read it by then
	expect(1239, false)
	expect(1240, true)
	if err := g.storeWindow(newWindow(checker.ProducerProgress, 1240*second, time.Minute)); err != nil {
		t.Fatal(err)
	}
	expect(1609, false)
	expect(1610, true)
	g.StopFaults = ""
	expect(1610, false)
}

func TestStopFaults(t *testing.T) {
	g := newStage(t, Settings{StopFaults: filepath.Join(t.TempDir(), "stop-faults")})
	if err := os.WriteFile(g.StopFaults, []byte("#!/bin/sh\necho \"asked for $*\"; exit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := g.stopFaults(t.Context(), 2*time.Minute); err == nil || !strings.Contains(err.Error(), `asked for 130\n`) {
		t.Errorf("error %v, want the output of a request for 130 s", err)
	}
}

func assertionLog(t *testing.T, g *commandEnv) string {
	t.Helper()
	logs, _ := filepath.Glob(filepath.Join(g.State, "sdk", "*.jsonl")) // the pattern is valid
	content, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// The platform starts a test command only after setup is complete.
func TestOnlySetupSignalsThatSetupIsComplete(t *testing.T) {
	broker := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer broker.Close()
	g := newStage(t, Settings{HTTP: []string{broker.Listener.Addr().String()}})
	if err := g.makeTopic(t.Context()); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(assertionLog(t, g), "antithesis_setup") {
		t.Error("first_topic signals that setup is complete")
	}
}

// Only the required properties must be reached, and all of them are declared.
func TestAssertionsThatMustBeReached(t *testing.T) {
	g := newStage(t, Settings{})
	v, err := g.judge(nil, never)
	if err = errors.Join(err, g.assert(v)); err != nil {
		t.Fatal(err)
	}
	log := assertionLog(t, g)
	for _, p := range checker.Catalog() {
		want := slices.Contains(checker.Core(), p.Slug) || p.Slug == checker.Drain
		for _, id := range []string{p.Slug, p.Slug + ": enough was tested"} {
			if got := strings.Contains(log, `"id":"`+id+`","hit":false,"must_hit":true`); got != want {
				t.Errorf("%q must be reached: %v, want %v", id, got, want)
			}
		}
	}
	for _, claim := range []string{checker.ClaimConsumerResumed, checker.ClaimProducerKilledBetween} {
		if strings.Contains(log, claim) {
			t.Errorf("%s is declared, although no kill is reported", claim)
		}
	}
}
