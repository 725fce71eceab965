package checker

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"pestle/faults"
	"pestle/history"
)

// naive is a brute-force reference model for the ordering, loss and delivery properties. It
// follows the catalog's definitions and may compare every event with every other. The
// incremental checker must agree with it.
type naive struct {
	cfg    Config
	events []history.Event
}

// naiveMessage is the state of one message ID at some point in the history.
type naiveMessage struct {
	tries     []string // outcome of each send; "" while pending
	begins    []int64  // start time of each send
	acks      []int64
	first     int64 // time of the first attempt
	deferral  int64
	positions []string
}

// upTo returns the state of a message ID from the events before index.
func (n *naive) upTo(index int, id string) naiveMessage {
	var m naiveMessage
	for _, e := range n.events[:index] {
		if e.ID != id {
			continue
		}
		switch e.Ev {
		case history.Attempt:
			if len(m.tries) == 0 {
				m.first, m.deferral = e.T, e.Defer
			}
			m.tries, m.begins = append(m.tries, ""), append(m.begins, e.T)
		case history.Ack, history.Fail, history.Unknown:
			m.tries[e.Try-1] = string(e.Ev)
			if e.Ev == history.Ack {
				m.acks = append(m.acks, e.T)
			}
		case history.Consume:
			if len(m.tries) > 0 && !slices.Contains(m.positions, e.Pos) {
				m.positions = append(m.positions, e.Pos)
			}
		}
	}
	return m
}

func (m naiveMessage) failed() int {
	failed := 0
	for _, outcome := range m.tries {
		if outcome == "fail" {
			failed++
		}
	}
	return failed
}

// begun returns the start time of the first send that was not refused.
func (m naiveMessage) begun() int64 {
	return m.begins[max(0, slices.IndexFunc(m.tries, func(outcome string) bool { return outcome != "fail" }))]
}

// ordering returns the IDs of messages that were overtaken by a message sent after their
// ack.
func (n *naive) ordering() []string {
	var ids []string
	for i, e := range n.events {
		if !n.firstDelivery(i) {
			continue
		}
		a, sure, maybe := n.upTo(i, e.ID), false, false
		for j := range i {
			if len(a.acks) > 0 && n.firstDelivery(j) && partitionOf(n.events[j].Pos) == partitionOf(e.Pos) {
				sent := n.upTo(j, n.events[j].ID).begun()
				sure = sure || len(a.acks)+a.failed() == len(a.tries) && slices.Max(a.acks) < sent
				maybe = maybe || a.acks[0] < sent
			}
		}
		only := len(n.upTo(len(n.events), e.ID).positions) == 1 && n.drained("ordered")
		if sure || maybe && only {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

// firstDelivery reports whether event i is the first delivery of a message on the ordered
// channel and is subject to the order check.
func (n *naive) firstDelivery(i int) bool {
	e := n.events[i]
	m := n.upTo(i, e.ID)
	if e.Ev != history.Consume || e.Channel != "ordered" || len(m.tries) == 0 || m.deferral > 0 {
		return false
	}
	if e.Attempts > 1 { // These histories always have an active fault, which exempts redeliveries.
		return false
	}
	return !slices.ContainsFunc(n.events[:i], func(o history.Event) bool {
		return o.Ev == history.Consume && o.Channel == "ordered" && o.ID == e.ID && len(n.upTo(i, e.ID).tries) > 0
	})
}

// loss returns "<id> <channel>" for each lost message, in ack order.
func (n *naive) loss() []string {
	var lost []string
	for i, ack := range n.events {
		if ack.Ev != history.Ack || len(n.upTo(i, ack.ID).acks) > 0 {
			continue
		}
		for _, s := range n.cfg.Streams {
			end := n.end(s.Channel)
			kept := end < 0 || ack.T >= n.events[end].T
			for j, e := range n.events {
				if e.ID == ack.ID && e.Channel == s.Channel {
					kept = kept || e.Ev == history.Finish || e.What == history.NoteStored && j > end
				}
			}
			if !kept {
				lost = append(lost, ack.ID+" "+s.Channel)
			}
		}
	}
	return lost
}

// end returns the index of the last event that reports the channel as empty, or -1 if that
// report may be outdated. A later send or delivery outdates it, unless the channel is known
// to have drained.
func (n *naive) end(channel string) int {
	for i := len(n.events) - 1; i >= 0; i-- {
		switch e := n.events[i]; {
		case e.What == history.NoteDrained && e.Channel == channel:
			return i
		case e.Ev == history.Attempt, e.Ev == history.Consume && e.Channel == channel && !n.drained(channel):
			return -1
		}
	}
	return -1
}

// drained reports whether the channel was seen empty after it consumed every producer's
// last message.
func (n *naive) drained(channel string) bool {
	after := 0 // The event that reports the channel as empty must be at or after this index.
	for _, p := range n.cfg.Producers {
		sentinel := -1
		for i, e := range n.events {
			switch {
			case e.Src == p && e.Ev == history.Attempt:
				sentinel = -1
			case e.Src == p && e.What == history.NoteSentinel:
				sentinel = i
			}
		}
		if sentinel < 0 {
			return false
		}
		consumed := slices.IndexFunc(n.events, func(e history.Event) bool {
			return e.Ev == history.Consume && e.Channel == channel && e.ID == n.events[sentinel].ID
		})
		if consumed < 0 {
			return false
		}
		after = max(after, sentinel, consumed)
	}
	return slices.ContainsFunc(n.events[after:], func(e history.Event) bool {
		return e.What == history.NoteDrained && e.Channel == channel
	})
}

// delivery returns "<id> <violation>" for each violation of the delivery guarantee.
func (n *naive) delivery() []string {
	var list []string
	refused := map[string]bool{}
	for i, e := range n.events {
		m := n.upTo(i, e.ID)
		switch e.Ev {
		case history.Fail:
			m = n.upTo(i+1, e.ID)
			if len(m.positions) > 0 && m.failed() == len(m.tries) && !refused[e.ID] {
				refused[e.ID] = true
				list = append(list, e.ID+" refused")
			} else if m.failed() < len(m.tries) && len(m.positions) == len(m.tries)-m.failed()+1 {
				list = append(list, e.ID+" position")
			}
		case history.Consume:
			if len(m.tries) == 0 {
				continue // a phantom
			}
			if m.failed() == len(m.tries) && !refused[e.ID] {
				refused[e.ID] = true
				list = append(list, e.ID+" refused")
			}
			if !slices.Contains(m.positions, e.Pos) {
				if m.failed() < len(m.tries) && len(m.positions) >= len(m.tries)-m.failed() {
					list = append(list, e.ID+" position")
				}
			} else if !n.explained(i) {
				list = append(list, e.ID+" again")
			}
		}
	}
	return list
}

// before finds the previous delivery of the same stored message on the same channel as
// event i. It returns that delivery's index, or -1, and the consumer's response to it.
func (n *naive) before(i int) (came int, answer *history.Event) {
	came = -1
	e := n.events[i]
	for j := range i {
		o := &n.events[j]
		if o.ID != e.ID || o.Pos != e.Pos || o.Channel != e.Channel || len(n.upTo(j, e.ID).tries) == 0 {
			continue
		}
		if o.Ev == history.Consume {
			came, answer = j, nil
		} else if came >= 0 && o.Src == n.events[came].Src {
			answer = o
		}
	}
	return came, answer
}

// leased returns the earliest time at which the message timeout of the delivery at index i
// can have started. A fault in the preceding second may have delayed the delivery.
func (n *naive) leased(i int) int64 {
	e := n.events[i]
	sent := n.upTo(i, e.ID).first
	if came, _ := n.before(i); came >= 0 {
		sent = n.events[came].T
	}
	if n.wrong(i, e.T-1e9, e, "any") {
		return sent
	}
	return e.T
}

func (n *naive) leaseOver(came int, end int64) bool {
	return end-n.leased(came) >= n.cfg.MsgTimeout*9/10
}

// explained reports whether the redelivery at index i has a valid cause.
func (n *naive) explained(i int) bool {
	came, answer := n.before(i)
	if came < 0 {
		return true
	}
	e, last := n.events[i], n.events[came]
	end, lag := e.T, int64(noticeLag)
	if answer != nil {
		end = answer.T
	}
	if last.Target != e.Target {
		lag = failoverLag
	}
	later := i // A cause may be recorded shortly after the redelivery. This is the end of the events to search.
	for later < len(n.events) && n.events[later].T <= e.T+lag {
		later++
	}
	since := last.T
	otherWay := last.Src != e.Src || last.Target != e.Target
	if otherWay && n.connected(i) <= last.T {
		since = max(n.upTo(i, e.ID).first, last.T-1e9)
	} else {
		otherWay = false
	}
	if n.requeuedLate(came) {
		return true // The broker applied the requeue to the previous delivery or to a later one.
	}
	return answer != nil && answer.Ev == history.Requeue || n.leaseOver(came, end) || n.rivalIsDue(came, e.T) ||
		n.wrong(i, since, last, "any") || n.wrong(later, since, last, "lost") ||
		otherWay && (n.wrong(i, since, e, "any") || n.wrong(later, since, e, "lost"))
}

// rivalIsDue reports whether the delivery at index i may have come from a former leader, and
// the new leader may repeat its own earlier delivery at time t.
func (n *naive) rivalIsDue(i int, t int64) bool {
	first, back := n.before(i)
	last := n.events[i]
	if first < 0 || back != nil && back.Ev == history.Finish ||
		n.events[first].Target == last.Target || last.Attempts > n.events[first].Attempts || !n.wrong(i, last.T-1e9, last, "any") {
		return false
	}
	if back != nil && back.Ev == history.Requeue {
		return t+dueGrain >= back.T+back.Defer
	}
	return n.leaseOver(first, t+dueGrain)
}

// connected returns the time when the connection of event i was opened, or 0 if that was
// not recorded.
func (n *naive) connected(i int) int64 {
	e := n.events[i]
	for j := i - 1; j >= 0; j-- {
		if o := n.events[j]; o.What == history.NoteConnected && o.Src == e.Src && o.Target == e.Target {
			return o.T
		}
	}
	return 0
}

// wrong reports whether a fault or lost connection since the given time affected the
// broker, consumer or link of delivery d. It looks only at the events before index i.
func (n *naive) wrong(i int, since int64, d history.Event, what string) bool {
	same := func(a, b string) bool { return a == b || a == "" || b == "" }
	for j, o := range n.events[:i] {
		switch {
		case o.What == history.NoteDisconnected:
			if o.T >= since && o.Src == d.Src && same(o.Target, d.Target) {
				return true
			}
		case what == "lost", o.Ev != history.Fault, o.Edge != history.EdgeEffective, o.What == "disk-slow", n.endOf(j, i) < since:
		case isBroker(o.Target) && !isClient(o.Peer):
			if same(o.Target, d.Target) || isBroker(o.Peer) && same(o.Peer, d.Target) {
				return true
			}
		case isClient(o.Target) && isClient(o.Peer): // Clients do not communicate with each other.
		case o.Target == d.Src && same(o.Peer, d.Target), o.Peer == d.Src && same(o.Target, d.Target):
			return true
		}
	}
	return false
}

func isBroker(name string) bool { return strings.HasPrefix(name, "broker-") }
func isClient(name string) bool { return name != "" && !isBroker(name) }

// endOf returns the end time of the fault that started at index j, as known before index i.
// A network fault is extended by TCP's backoff, which grows with the fault's length.
func (n *naive) endOf(j, i int) int64 {
	began := n.events[j]
	for _, o := range n.events[j:i] {
		if o.Ev == history.Fault && o.Edge == history.EdgeEnded && o.Ref == began.Ref {
			if causeOfFault(faults.Kind(began.What).Spec())&networkFault != 0 {
				return o.T + o.T - began.T
			}
			return o.T
		}
	}
	return 1 << 62
}

func TestOnlineEqualsNaive(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		events := histories.Draw(t, "history")
		want, v := naiveViolations(events), verdictOf(t, referenceConfig(), events)
		for _, slug := range naiveSlugs {
			p := v.property(t, slug)
			var got []string
			for _, x := range p.Violations {
				word := breachWord[x.Cause]
				if slug == NoDataLoss {
					word = " " + x.Channel
				}
				got = append(got, x.ID+word)
			}
			slices.Sort(got)
			if diff := cmp.Diff(want[slug], got); diff != "" && p.Total <= MaxViolations {
				t.Fatalf("%s: naive (-) and online (+) differ:\n%s\n%s", slug, diff, ndjson(events))
			}
		}
	})
}

// TestRandomHistoriesBreakEachProperty checks that the generator produces violations of
// each property, so that the comparison with the reference model is not vacuous.
func TestRandomHistoriesBreakEachProperty(t *testing.T) {
	breaches := map[string]int{}
	for seed := range 1000 {
		want := naiveViolations(histories.Example(seed))
		for _, slug := range naiveSlugs {
			for _, breach := range want[slug] {
				breaches[slug+breach[len("producer-1-"):][strings.IndexByte(breach[len("producer-1-"):]+" ", ' '):]]++
			}
		}
	}
	for _, kind := range []string{
		MessageOrdering, NoDataLoss + " ordered", NoDataLoss + " shared",
		DeliveryGuarantee + " refused", DeliveryGuarantee + " position", DeliveryGuarantee + " again",
		NotEarly + " deferred", NotEarly + " returned",
	} {
		if breaches[kind] < 20 {
			t.Errorf("1000 histories hold %d breaches of %s, want at least 20: %v", breaches[kind], kind, breaches)
		}
	}
}

var naiveSlugs = []string{MessageOrdering, NoDataLoss, DeliveryGuarantee, NotEarly}

func referenceConfig() Config {
	cfg := testConfig()
	cfg.MsgTimeout = 3e9 // some deliveries time out within a history, some do not
	return cfg
}

// naiveViolations returns the reference model's sorted violations, by property.
func naiveViolations(events []history.Event) map[string][]string {
	n := &naive{cfg: referenceConfig(), events: events}
	all := map[string][]string{MessageOrdering: n.ordering(), NoDataLoss: n.loss(), DeliveryGuarantee: n.delivery(), NotEarly: n.early()}
	for _, list := range all {
		slices.Sort(list)
	}
	return all
}

var breachWord = map[string]string{
	"message delivered although every send of it was refused":               " refused",
	"message stored more often than it was sent":                            " position",
	"message redelivered without a requeue, timeout or fault to explain it": " again",
	"deferred message delivered before it was due":                          " deferred",
	"requeued message delivered before its delay had passed":                " returned",
}

var histories = rapid.Custom(randomHistory)

func ndjson(events []history.Event) string {
	var text []byte
	for _, e := range events {
		text = history.AppendLine(text, e)
	}
	return string(text)
}
