package figures

import (
	"fmt"
	"slices"
	"testing"

	"pestle/history"
)

const ms = 1_000_000

// script builds a history. Its times are in ms.
type script []history.Event

func (s script) event(at int64, e history.Event) script {
	e.T = at * ms
	return append(slices.Clip(s), e)
}

func (s script) fault(ref int, kind, target, peer string, from, to int64) script {
	e := history.Event{Ev: history.Fault, Ref: ref, What: kind, Target: target, Peer: peer, Edge: history.EdgeEffective}
	s = s.event(from, e)
	e.Edge = history.EdgeEnded
	return s.event(to, e)
}

func (s script) broker(at int64, what, name string) script {
	return s.event(at, history.Event{Ev: history.Note, What: what, Target: name})
}

// send adds a message with a start and an end for each try. Its last try has the outcome, and the others fail.
func (s script) send(producer, counter int, outcome history.Kind, times ...int64) script {
	e := history.Event{Src: fmt.Sprint("producer-", producer), ID: fmt.Sprintf("producer-%d-%d", producer, counter)}
	for i := 0; i < len(times); i += 2 {
		e.Try, e.Ev = i/2+1, history.Attempt
		s = s.event(times[i], e)
		e.Ev = history.Unknown
		if i+2 == len(times) {
			e.Ev = outcome
		}
		s = s.event(times[i+1], e)
	}
	if outcome == history.Ack {
		return s
	}
	e.Ev, e.What = history.Note, history.NoteGaveUp
	return s.event(times[len(times)-1], e)
}

func (s script) measure(brokers int) (Figures, []Fault) {
	m := NewMeter(Config{Brokers: brokers, Tries: 2, Recovery: 10_000 * ms, Intervals: map[string]int64{"producer-1": 100 * ms, "producer-2": 100 * ms},
		SetsRate: true, Consumers: []Consumer{{Name: "consumer-c-1", Channel: "c", InFlight: 1}}})
	for _, e := range slices.SortedStableFunc(slices.Values(s), func(a, b history.Event) int { return int(a.T/ms - b.T/ms) }) {
		m.Observe(&e)
	}
	return m.Result()
}

// warm is a history in which both producers had an acknowledgement shortly before 1000.
var warm = script{}.send(1, 1, history.Ack, 949, 950).send(2, 1, history.Ack, 949, 950)

func TestOutage(t *testing.T) {
	stalled := warm.send(1, 2, history.Ack, 1050, 2050, 2060, 7000)
	isolated := stalled.fault(1, "partition", "broker-1", "broker-2", 1000, 5000).fault(1, "partition", "broker-1", "broker-3", 1000, 5000)
	restarted := warm.fault(1, "kill", "broker-1", "", 1000, 5000).broker(5000, history.NoteRestarted, "broker-1")
	for name, c := range map[string]struct {
		brokers       int
		events        script
		wait, counted int64
	}{
		"a failover counts from the start of the fault": {3, stalled.fault(1, "pause", "broker-1", "", 1000, 9000), 6000, 6000},
		"a served producer hides no other":              {3, stalled.fault(1, "kill", "broker-1", "", 1000, 9000).send(2, 2, history.Ack, 1050, 1051), 6000, 6000},
		"a single broker that is down":                  {1, stalled.fault(1, "pause", "broker-1", "", 1000, 5000), 6000, 2000},
		"no majority":                                   {3, stalled.fault(1, "kill", "broker-1", "", 1000, 5000).fault(2, "kill", "broker-2", "", 2000, 4000), 6000, 4000},
		"a broker that exited":                          {1, stalled.fault(1, "fsync-error", "broker-1", "", 1000, 1500).broker(1200, history.NoteExited, "broker-1").broker(4000, history.NoteRestarted, "broker-1"), 6000, 3000},
		"a removed broker is no part of a majority":     {3, stalled.broker(960, history.NoteRemoved, "broker-3").fault(1, "pause", "broker-1", "", 1000, 5000), 6000, 2000},
		"an isolated leader":                            {3, isolated, 6000, 6000},
		"an isolated leader that no client reaches":     {3, isolated.fault(1, "partition", "broker-1", "producer-1", 1000, 5000), 6000, 6000},
		"no two brokers are connected":                  {3, isolated.fault(1, "partition", "broker-2", "broker-3", 1000, 5000), 6000, 2000},
		"a fault on the producer":                       {3, stalled.fault(1, "pause", "producer-1", "", 1000, 5000), 6000, 2000},
		"a fault on its link":                           {3, stalled.fault(1, "cut", "broker-2", "producer-1", 1000, 5000), 6000, 2000},
		"a fault on another producer's link":            {1, stalled.fault(1, "cut", "broker-1", "producer-2", 1000, 5000), 6000, 6000},
		"a procedure excuses nothing":                   {1, stalled.fault(1, "upgrade", "broker-1", "", 1000, 5000), 6000, 6000},
		"nor does a wrong clock":                        {1, stalled.fault(1, "clock-drift", "broker-1", "", 1000, 5000), 6000, 6000},
		"a backoff that outlasts the fault":             {1, restarted.broker(5100, history.NoteReady, "broker-1").send(1, 2, history.Ack, 1050, 2050, 8990, 9000), 8000, 110},
		"a slow restart during a backoff":               {1, restarted.broker(8000, history.NoteReady, "broker-1").send(1, 2, history.Ack, 1050, 2050, 8990, 9000), 8000, 3010},
		"a producer that keeps its pace":                {3, warm.fault(1, "kill", "broker-1", "", 1000, 5000).send(1, 2, history.Ack, 1050, 1052), 2, 2},
		"a producer that Pestle holds": {3, warm.fault(1, "kill", "broker-1", "", 1000, 5000).
			send(1, 2, history.Fail, 1050, 1100, 1110, 1200).send(1, 3, history.Ack, 9000, 9010), 310, 310},
		"a wait that never ends": {3, warm.fault(1, "kill", "broker-1", "", 1000, 5000).
			event(1050, history.Event{Src: "producer-1", Ev: history.Attempt, ID: "producer-1-2", Try: 1}), 4000, 4000},
		"a stall that begins after the fault": {3, warm.fault(1, "kill", "broker-1", "", 1000, 1010).
			send(1, 2, history.Ack, 1050, 1051).send(1, 3, history.Ack, 1150, 4051), 3000, 3000},
	} {
		f, faults := c.events.measure(c.brokers)
		if o := f.Outage; o == nil || o.Producer != "producer-1" || o.Wait != c.wait*ms || f.Recovery.Counted != c.counted*ms || faults[0].Outage != *o {
			t.Errorf("%s: outage %+v, of the fault %+v; want a wait of %d ms, of which %d count", name, o, faults[0].Outage, c.wait, c.counted)
		}
	}
}

func TestAnOutageIsNamedAfterTheFaultThatBeganIt(t *testing.T) {
	f, _ := warm.fault(1, "disk-slow", "broker-2", "", 10, 9000).fault(2, "kill", "broker-1", "", 1000, 9000).
		fault(3, "pause", "broker-1", "", 3000, 3100).send(1, 2, history.Ack, 1050, 7000).measure(5)
	if f.Outage.Fault != 2 || f.Outage.Wait != 6000*ms {
		t.Errorf("outage %+v, want 6 s after fault 2", f.Outage)
	}
}

func TestAnOutageIsNotNamedAfterAFaultOfAConsumerIfABrokerHadOne(t *testing.T) {
	f, _ := warm.fault(1, "kill", "consumer-c-1", "", 990, 2000).fault(2, "pause", "broker-1", "", 1000, 5000).
		send(1, 2, history.Ack, 1050, 7000).measure(3)
	if f.Outage.Fault != 2 || f.Outage.Wait != 6010*ms {
		t.Errorf("outage %+v, want 6.01 s after fault 2", f.Outage)
	}
}

func TestLatency(t *testing.T) {
	down := warm.fault(1, "kill", "broker-1", "", 1000, 5000)
	for name, c := range map[string]struct {
		brokers        int
		events         script
		whole, counted int64 // p99 in ns
	}{
		"from the first try":                      {3, down.send(1, 2, history.Ack, 1050, 2050, 4049, 4050), 3000 * ms, 3000 * ms},
		"given up":                                {3, down.send(1, 2, history.Ack, 1050, 4050).send(2, 2, history.Fail, 1050, 1060, 1070, 1080), GivenUp, GivenUp},
		"given up in left-out time":               {1, down.send(1, 2, history.Fail, 999, 1060, 1070, 1080), GivenUp, 0},
		"given up during a slow restart":          {1, down.send(1, 2, history.Fail, 5010, 5020, 5030, 5040), GivenUp, GivenUp},
		"partly in left-out time":                 {1, down.send(1, 2, history.Ack, 1050, 2050, 4900, 5200), 4150 * ms, 200 * ms},
		"held back by its backoff":                {1, down.send(1, 2, history.Ack, 1050, 2050, 9000, 9005), 7955 * ms, 5 * ms},
		"long after a recovery it meets no fault": {1, down.send(1, 2, history.Ack, 5050, 5052).send(1, 3, history.Ack, 6000, 6500), 500 * ms, 2 * ms},
		"never retried on purpose":                {3, down.send(1, 2, history.Fail, 1050, 1060), ms, 0},
		"a marker of the drain":                   {3, down.event(6000, history.Event{Ev: history.Phase, What: history.PhaseDrain}).send(1, 2, history.Fail, 6010, 6020, 6030, 6040), ms, 0},
	} {
		f, _ := c.events.measure(c.brokers)
		if f.Latency.P99 != c.whole || f.UnderFaults.P99 != c.counted || (f.Abandoned == 1) != (c.whole == GivenUp) {
			t.Errorf("%s: %+v; want a p99 of %d, and of %d under faults", name, f, c.whole, c.counted)
		}
	}
}

func TestPercentilesAreNeverTooLowAndAtMostOnePercentTooHigh(t *testing.T) {
	var h histogram
	for n := range int64(100_000) {
		h.add((n+1)*1000, false)
	}
	for percent, exact := range map[int64]int64{50: 50_000_000, 99: 99_000_000} {
		if got := h.percentile(percent); got < exact || got > exact+exact/100 {
			t.Errorf("p%d is %d, want about %d", percent, got, exact)
		}
	}
	if len(h.buckets) > 3000 {
		t.Errorf("%d buckets", len(h.buckets))
	}
}

func TestDuplicatesAreCountedAsMessages(t *testing.T) {
	s := warm.event(960, history.Event{Src: "producer-1", Ev: history.Unknown, ID: "producer-1-3", What: history.CauseNotWaitedFor})
	for id, channels := range map[string]string{"producer-1-1": "aaabb", "producer-1-2": "ab", "producer-1-3": "aa", "producer-2-1": "bb"} {
		for _, channel := range channels {
			s = s.event(1000, history.Event{Ev: history.Finish, ID: id, Channel: string(channel)})
		}
	}
	if f, _ := s.measure(1); f.Duplicated != 2 {
		t.Errorf("%d duplicated messages, want 2", f.Duplicated)
	}
}

func TestSum(t *testing.T) {
	long, counted := &Outage{Wait: 9, Counted: 1}, &Outage{Wait: 5, Counted: 5}
	sum := Sum([]Figures{
		{Acked: 10, Sending: 1e9, Lost: 1, Latency: Latency{Messages: 1, P50: 1, P99: 7}, Outage: long, Recovery: long},
		{Acked: 30, Sending: 1e9, Lost: 2, Latency: Latency{Messages: 1, P50: 9, P99: 9}, Outage: counted, Recovery: counted},
		{Latency: Latency{Messages: 1, P50: 2, P99: GivenUp}}, {},
	})
	if sum.PerSecond() != 20 || sum.Lost != 3 || sum.Latency.P50 != 2 || sum.Latency.P99 != GivenUp || *sum.Outage != *long || *sum.Recovery != *counted {
		t.Errorf("%+v", sum)
	}
}
