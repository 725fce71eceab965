package sim

import (
	"fmt"
	"maps"
	"slices"

	"pestle/broker/step"
	"pestle/history"
	"pestle/history/random"
	"pestle/sim/internal/network"
	"pestle/sim/invariant"
)

// This file looks for leaks. A leak is easiest to see in a broker that should hold nothing.
// Half of the runs therefore end with a teardown: after the clients have exited, and before
// the brokers are stopped, it closes all connections and deletes all topics. The other runs
// stop brokers that still have their data.
//
// After a teardown, Leftover must report nothing on any member, and no disk may have a file
// that its broker has forgotten. A search of the broker's memory by reflection must find no
// connection, topic, channel, request or proposal. It must also find no entry in a map, except
// in maps that are keyed by a plain uint64 such as a node ID.

const (
	// teardownWithin exceeds the longest time for which a broker waits before it gives up a
	// request. With a graceful stop it stays below the run's timeout for stopping a broker.
	teardownWithin = 8 * second
	// restWithin is how long a broker may need to release everything once the topics are gone.
	restWithin = 6 * second
)

// teardown is the state of a run's teardown.
type teardown struct {
	stops      []*process // brokers whose stop waits for the teardown
	deadline   int64      // time at which the teardown ends without a result; 0 until it begins
	emptySince int64      // time since which no broker has a topic or lags; 0 if one does
	turn       int        // selects the broker that gets the next deletions
	over       bool
}

// delaysStop is called when the run wants to stop a process. It reports whether the teardown
// takes over, and stops the process later.
func (w *world) delaysStop(now int64, p *process) bool {
	t := &w.watch.teardown
	_, isBroker := p.node.(*broker)
	if !isBroker || t.over || w.watch.over() || w.runMachine.Progress().Phase != history.PhaseVerify || random.Mix(w.seed^2)%2 == 0 {
		return false
	}
	if t.stops = append(t.stops, p); t.deadline == 0 {
		t.deadline = now + teardownWithin
	}
	return true
}

// tearDown takes the teardown one step further, and stops the brokers when it is over. It
// is called periodically, and does nothing unless a teardown is in progress.
func (w *world) tearDown(now int64) {
	t := &w.watch.teardown
	if t.over || t.deadline == 0 {
		return
	}
	if t.over = w.watch.over() || now >= t.deadline || len(w.active) > 0 || w.checkRest(now); !t.over {
		return
	}
	for _, p := range t.stops {
		p.post(now, evTerminate, 0)
	}
}

// checkRest removes the remaining connections and topics. Once they are gone, it checks that
// every member of the cluster has released everything. It reports whether it has a result.
func (w *world) checkRest(now int64) bool {
	t := &w.watch.teardown
	var members []*broker
	for _, b := range w.brokers {
		for _, id := range slices.Sorted(maps.Keys(b.conns)) {
			if b.ready {
				b.hangUp(now, id)
			}
		}
		if b.ready && b.core.TakesPart() && b.inCluster() && !b.leaving && slices.Contains(b.core.Voters(0), b.number) {
			members = append(members, b)
		}
	}
	if len(members) == 0 {
		return true
	}
	if slices.ContainsFunc(members, func(b *broker) bool { return len(b.core.Meta.Topics) > 0 || b.lags() }) {
		t.emptySince = 0
		t.turn++
		b := members[t.turn%len(members)]
		for _, topic := range b.core.Meta.Topics {
			w.sendRequest(now, b.process, step.Request{Kind: step.ReqDelete, Topic: topic.Name})
		}
		return false
	}
	if t.emptySince == 0 {
		t.emptySince = now
	}
	for _, b := range members {
		if b.recount(now); w.watch.over() {
			return true
		}
		if what := b.leftover(); what != "" {
			return now >= t.emptySince+restWithin && b.reportViolation(now, &invariant.Breach{Name: invariant.NoLeaks, Detail: fmt.Sprintf(
				"%s has had no client and no topic for %d s, but %s", b.name, restWithin/second, what)})
		}
	}
	return true
}

// leftover describes something that the broker holds and would not hold at rest, or returns "".
func (b *broker) leftover() string {
	if what := b.core.Leftover(); what != "" {
		return what
	}
	if files, owned := len(b.disk.Files()), b.core.OwnedFiles(); files > owned && b.diskReliable() {
		return fmt.Sprintf("its disk has %d journal files, of which it knows only %d", files, owned)
	}
	if b.watch.remains == nil {
		return ""
	}
	if path := b.watch.remains(b.core); path != "" {
		return "it still holds data about one in " + path
	}
	return ""
}

// recount checks that the broker's running totals equal a recount.
func (b *broker) recount(now int64) {
	if b.watch.over() || !b.core.Ready() || b.core.Exited || b.core.Stopping != step.Serving {
		return
	}
	if wrong := b.core.Miscounted(); wrong != "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.NoLeaks, Detail: b.name + " has a wrong counter: " + wrong})
	}
}

// recountOutput checks that the broker counts no output for a connection that has none.
func (b *broker) recountOutput(now int64) {
	if b.watch.over() || len(b.batch)+len(b.inbox) > 0 {
		return // the broker has yet to learn what the network has accepted
	}
	for _, id := range slices.Sorted(maps.Keys(b.conns)) {
		l := b.conns[id]
		if b.net.IsGone(id, network.Dialer) { // the network has discarded what it had not accepted
			continue
		}
		if n := b.core.UnsentBytes(step.ConnID(id)); n != 0 && len(l.out) == 0 && !l.closing && b.net.Pending(id, network.Acceptor) == 0 {
			b.reportViolation(now, &invariant.Breach{Name: invariant.NoLeaks, Detail: fmt.Sprintf(
				"%s counts %d bytes of unsent output for %s, but the network has accepted all of it", b.name, n, l.remote)})
			return
		}
	}
}
