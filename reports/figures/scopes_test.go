package figures

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/runnote"
)

// late adds an acknowledged message of producer-1 that was sent later than it was due.
func (s script) late(counter int, due, sent, acked int64, missed int) script {
	e := history.Event{Src: "producer-1", Ev: history.Attempt, ID: fmt.Sprint("producer-1-", counter), Try: 1, Late: (sent - due) * ms, Missed: missed}
	return s.event(sent, e).event(acked, history.Event{Src: e.Src, Ev: history.Ack, ID: e.ID, Try: 1})
}

func (s script) note(at int64, src, what string) script {
	return s.event(at, history.Event{Src: src, Ev: history.Note, What: what, Ref: 1})
}

// starved adds the notes of a broker that lacks CPU in each second between two times.
func (s script) starved(from, to int64) script { return s.starvedFor(700, from, to) }

func (s script) starvedFor(each, from, to int64) script {
	for at := from + 1000; at <= to; at += 1000 {
		s = s.event(at, runnote.Line[history.Event](runnote.Starved{Broker: "broker-1", For: each * ms}))
	}
	return s
}

// describeTimings lists the timings of one measure, in ms.
func describeTimings(f Figures, measure Measure) string {
	var list []string
	for _, t := range f.Timings {
		if t.Measure == measure {
			list = append(list, fmt.Sprint(t.Scope, " ", t.Took/ms, map[bool]string{true: " starved"}[t.Starved], map[bool]string{true: " at most"}[t.AtMost]))
		}
	}
	return strings.Join(list, ", ")
}

func TestLatencyCountsFromWhenAMessageWasDue(t *testing.T) {
	postponed := history.Event{Src: "producer-1", Ev: history.Note, What: history.NotePostponed, ID: "producer-1-2"}
	fast := warm
	for i := range int64(200) {
		fast = fast.send(1, int(i)+10, history.Ack, 5000+100*i, 5001+100*i)
	}
	for name, c := range map[string]struct {
		brokers int
		events  script
		whole   int64 // p99 in ms
		scopes  string
	}{
		"a late timer": {3, warm.late(2, 1050, 1090, 1100, 0), 50, "calm 50"},
		"a stall counts for the messages that it kept from being sent": {3, fast.send(1, 2, history.Ack, 1050, 4050).late(3, 1150, 4050, 4051, 29), 2801, "calm 2801"},
		"left-out time stays left out":                                 {1, warm.fault(1, "kill", "broker-1", "", 1000, 5000).send(1, 2, history.Ack, 1050, 5200).late(3, 1150, 5200, 5210, 40), 4150, "one-broker 210, any 210"},
		"a producer that Pestle pauses":                                {3, warm.fault(1, "pause", "producer-1", "", 1000, 5000).late(2, 1050, 5001, 5003, 39), 2, "any 2"},
		"a timeout long after a fault": {3, warm.fault(1, "kill", "consumer-c-1", "", 1000, 1010).send(1, 2, history.Ack, 1050, 1051).
			send(1, 3, history.Ack, 20_000, 21_000, 21_000, 21_050), 1050, "calm 1050, any 1"},
		"a retry that Pestle keeps back": {3, warm.fault(1, "kill", "broker-1", "", 1000, 9900).
			send(1, 2, history.Ack, 1050, 2050, 9000, 9005).event(2050, postponed), 1005, "one-broker 1005, any 1005"},
	} {
		f, _ := c.events.measure(c.brokers)
		if got := describeTimings(f, P99Latency); f.Latency.P99/ms != c.whole || got != c.scopes {
			t.Errorf("%s: p99 is %d ms, and in the scopes %q; want %d and %q", name, f.Latency.P99/ms, got, c.whole, c.scopes)
		}
	}
}

func TestTheRateIsThatOfCalmPeriods(t *testing.T) {
	slow := warm
	for i := range int64(10) {
		slow = slow.late(int(i)+2, 700+400*i+300, 1300+400*i, 1700+400*i, 3)
	}
	for name, c := range map[string]struct {
		events script
		want   string
	}{
		"a slow broker":  {slow, "sent 5.0/s of the scenario's 20/s while no fault was active, because an acknowledgement took 400 ms on average"},
		"a busy machine": {slow.starved(1000, 6000), "because the brokers or the clients waited for a CPU"},
		"under a fault":  {slow.fault(1, "disk-slow", "broker-1", "", 990, 6000), ""},
		"after a fault":  {warm.fault(1, "pause", "broker-1", "", 1000, 5000).send(1, 2, history.Ack, 1050, 5001).late(3, 1150, 5001, 5002, 38), ""},
		"at the start":   {script{}.send(1, 1, history.Ack, 1, 3000).late(2, 101, 3000, 3001, 28), ""},
	} {
		f, _ := c.events.measure(1)
		if got := f.Load.Shortfall(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnOutageCountsForOneBrokerOnlyIfItsIncidentHitNoOther(t *testing.T) {
	failover := warm.fault(1, "kill", "broker-1", "", 1000, 4000).send(1, 2, history.Ack, 1050, 3000).send(1, 3, history.Ack, 4050, 4051)
	restart := func(s script, at int64) script {
		for i := range 3 {
			s = s.fault(2+i, "kill", fmt.Sprint("broker-", i+1), "", at, at+100)
		}
		return s.send(1, 4, history.Ack, at+1, at+9100)
	}
	episode := func(s script) script {
		return s.note(990, "harness", history.NoteEpisodeBegan).note(20_000, "harness", history.NoteEpisodeEnded)
	}
	stalled := warm.send(1, 2, history.Ack, 1050, 3000)
	for name, c := range map[string]struct {
		events script
		want   string
	}{
		"a failover, and later a full restart": {restart(failover, 6000), "one-broker 2000, any 9000"},
		"both in one episode":                  {episode(restart(failover, 6000)), "any 9000"},
		"a restart before the recovery":        {restart(stalled.fault(1, "kill", "broker-1", "", 1000, 1500), 2000), "any 8100"},
		"the links of one broker":              {stalled.fault(1, "partition", "broker-1", "broker-2", 1000, 4000).fault(1, "partition", "broker-3", "broker-1", 1000, 4000), "one-broker 2000, any 2000"},
		"a fault on a consumer":                {stalled.fault(1, "kill", "consumer-c-1", "", 1000, 4000).fault(2, "kill", "broker-1", "", 1000, 4000), "one-broker 2000, any 2000"},
		"and on no broker":                     {stalled.fault(1, "kill", "consumer-c-1", "", 1000, 4000).fault(2, "pause", "producer-1", "", 1000, 1500), "any 1500"},
		"a busy machine":                       {failover.starved(1000, 3000), "one-broker 1, one-broker 2000 starved, any 1, any 2000 starved"},
		"a busy machine hides no other outage": {restart(failover, 6000).starved(6000, 15_000), "one-broker 2000, any 2000, any 9000 starved"},
		"a quarter of each second without CPU": {restart(failover, 6000).starvedFor(260, 6000, 15_000), "one-broker 2000, any 9000"},
		"a moment without CPU":                 {restart(failover, 6000).starved(6000, 8000), "one-broker 2000, any 9000"},
	} {
		f, _ := c.events.measure(3)
		if got := describeTimings(f, ProducerWait); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAChannelWaitsOnlyWhileItHasMessagesAndAHealthyConsumerAsks(t *testing.T) {
	const reader = "consumer-c-1"
	consume := func(s script, at int64, counter int, finishedAt int64) script {
		e := history.Event{Src: reader, Ev: history.Consume, ID: fmt.Sprint("producer-1-", counter), Channel: "c"}
		s = s.event(at, e)
		e.Ev = history.Finish
		return s.event(finishedAt, e)
	}
	base := warm.note(1, reader, history.NoteStarted).fault(1, "kill", "broker-1", "", 1000, 9000).send(1, 2, history.Ack, 1050, 2000)
	stalled := consume(consume(base, 951, 1, 952), 8000, 2, 8001)
	for name, c := range map[string]struct {
		events script
		want   int64
	}{
		"from the acknowledgement":    {stalled, 6000},
		"a redelivery hides nothing":  {consume(stalled, 7990, 1, 7991), 5990},
		"a consumer at its limit":     {consume(consume(base, 951, 1, 7000), 8000, 2, 8001), 1000},
		"a consumer that holds":       {stalled.note(1500, reader, history.NoteHolding).note(6000, reader, history.NoteAnswering), 2000},
		"a consumer that is dead":     {stalled.fault(2, "kill", reader, "", 1500, 4000).note(5000, reader, history.NoteStarted), 3000},
		"no majority":                 {stalled.fault(2, "kill", "broker-2", "", 3000, 7000), 2000},
		"a paused topic":              {stalled.note(1500, "harness", history.NotePaused).note(7500, "harness", history.NoteResumed), 500},
		"a later fault on a producer": {stalled.fault(1, "kill", "broker-1", "", 1000, 1500).broker(1600, history.NoteReady, "broker-1").fault(2, "pause", "producer-2", "", 4000, 4100), 6000},
		"a lost message":              {consume(consume(base, 951, 1, 952).send(1, 3, history.Ack, 7990, 7995), 8000, 3, 8001), 5},
	} {
		f, _ := c.events.measure(3)
		i := slices.IndexFunc(f.Timings, func(x Timing) bool { return x.Measure == ChannelWait && x.Scope == Any })
		if i < 0 || f.Timings[i].Took != c.want*ms || f.Timings[i].Outage.Channel != "c" {
			t.Errorf("%s: got %q, want %d", name, describeTimings(f, ChannelWait), c.want)
		}
		want := map[string]string{"a consumer that is dead": "one-broker 3000 at most, any 3000", "no majority": "any 2000"}[name]
		if got := describeTimings(f, ChannelWait); got != cmp.Or(want, fmt.Sprintf("one-broker %d, any %[1]d", c.want)) {
			t.Errorf("%s: the scopes are %q", name, got)
		}
	}
}
