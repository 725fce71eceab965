package promise_test

import (
	"testing"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// story begins after message 0 was published and delivered once.
type story struct {
	name, want string
	then       func(c *cluster)
}

func check(t *testing.T, stories []story) {
	t.Helper()
	for _, s := range stories {
		c := newCluster()
		c.publish(0)
		c.deliver(0, 1)
		s.then(c)
		if c.broken == nil && s.want != "" || c.broken != nil && c.broken.Name != s.want {
			t.Errorf("%s: got the violation %v, want %q", s.name, c.broken, s.want)
		}
	}
}

func TestDueTimes(t *testing.T) {
	check(t, []story{
		{"a committed requeue binds the next leader", invariant.DueTime, func(c *cluster) {
			c.requeue(500 * ms)
			c.commit(state.Ledger{Due: []state.DueTime{{At: c.now + 500*ms}}})
			c.failOver()
			c.deliver(0, 2)
		}},
		{"an uncommitted requeue binds its own leader", invariant.DueTime, func(c *cluster) { c.requeue(500 * ms); c.deliver(0, 2) }},
		{"an uncommitted requeue may be forgotten", "", func(c *cluster) { c.requeue(500 * ms); c.failOver(); c.deliver(0, 1) }},
		{"a deferral binds the next leader", invariant.DueTime, func(c *cluster) { c.publish(500 * ms); c.failOver(); c.deliver(1, 1) }},
		{"a clock that jumps ahead", invariant.DueTime, func(c *cluster) { c.publish(500 * ms); c.skew = 600 * ms; c.deliver(1, 1) }},
		{"a clock that a fault moved ahead", "", func(c *cluster) { c.publish(500 * ms); c.skew, c.tracker.Skew = 600*ms, 600*ms; c.deliver(1, 1) }},
		{"a clock that loses time", invariant.DueTime, func(c *cluster) { c.now += 5000 * ms; c.failOver(); c.skew = -3000 * ms; c.deliver(0, 1) }},
		{"a requeue that never comes due", invariant.DueTime, func(c *cluster) { c.setPolicy(9, false); c.requeue(100 * ms); c.wait(3000*ms, true) }},
		{"a stuck disk excuses waiting", "", func(c *cluster) { c.requeue(100 * ms); c.wait(3000*ms, false) }},
	})
}

func TestTurns(t *testing.T) {
	check(t, []story{
		{"an overtaken requeue", invariant.InTurn, func(c *cluster) { c.requeue(100 * ms); c.now += 100 * ms; c.publish(0); c.deliver(1, 1) }},
		{"a requeue that is not due yet is passed", "", func(c *cluster) { c.requeue(100 * ms); c.publish(0); c.deliver(1, 1) }},
		{"but not on an ordered channel", invariant.InTurn, func(c *cluster) { c.setPolicy(9, true); c.requeue(100 * ms); c.publish(0); c.deliver(1, 1) }},
		{"a paused channel delivers", invariant.StaysPaused, func(c *cluster) { c.control(state.ControlPause, 1); c.retry(0) }},
		{"a paused topic delivers", invariant.StaysPaused, func(c *cluster) { c.control(state.ControlPause, 0); c.publish(0); c.deliver(1, 1) }},
		{"a client starves", invariant.FairShare, func(c *cluster) { c.serveFirst("a", "b") }},
		{"one client has two connections", "", func(c *cluster) { c.serveFirst("a", "a") }},
		{"a message for another channel is not awaited", "", func(c *cluster) { c.apply(state.KindPublish, publishOf(state.Run{Channel: 2})); c.wait(3000*ms, true) }},
		{"a channel starves", invariant.FairShare, func(c *cluster) {
			c.publish(0)
			c.wait(1000*ms, true)
			c.channel = 2
			c.deliver(0, 1)
			c.wait(2000*ms, true)
		}},
	})
}

func TestLeases(t *testing.T) {
	check(t, []story{
		{"a timeout", "", func(c *cluster) { c.now += 10_000 * ms; c.do(step.FactTimedOut); c.do(step.FactFinished) }},
		{"an early timeout", invariant.Leases, func(c *cluster) { c.now += 9999 * ms; c.do(step.FactTimedOut) }},
		{"a touch is ignored", invariant.Leases, func(c *cluster) {
			c.now += 10_000 * ms
			c.report(step.Fact{Kind: step.FactAnswered, Answer: step.Answer{Action: step.Extend}})
			c.do(step.FactTimedOut)
		}},
		{"no timeout", invariant.Leases, func(c *cluster) { c.wait(11_000*ms, true) }},
		{"two holders", invariant.Leases, func(c *cluster) { c.deliver(0, 2) }},
		{"a stranger finishes", invariant.Leases, func(c *cluster) { c.consumer++; c.do(step.FactFinished) }},
		{"the holder is refused", invariant.Leases, func(c *cluster) { c.do(step.FactRefused) }},
		{"a second disconnect returns the message at once", invariant.Leases, func(c *cluster) { c.do(step.FactLeft); c.deliver(0, 2); c.do(step.FactLeft); c.do(step.FactReturned) }},
		{"a relay takes a delivery back", "", func(c *cluster) { c.commit(state.Ledger{}); c.do(step.FactTakenBack); c.deliver(0, 1) }},
		{"a deposed leader's delivery is adopted", "", func(c *cluster) {
			c.failOver()
			c.report(step.Fact{Kind: step.FactAdopted, Attempts: 2})
			c.requeue(0)
			c.deliver(0, 3)
		}},
		{"attempts go back", invariant.Attempts, func(c *cluster) { c.commit(state.Ledger{}); c.failOver(); c.deliver(0, 1) }},
		{"attempts skip", invariant.Attempts, func(c *cluster) { c.failOver(); c.deliver(0, 3) }},
	})
}

func TestFailures(t *testing.T) {
	check(t, []story{
		{"backoff and death", "", func(c *cluster) { c.setPolicy(9, false); c.retry(100*ms, 200*ms); c.requeue(0); c.do(step.FactDying) }},
		{"the backoff does not grow", invariant.DueTime, func(c *cluster) { c.setPolicy(9, false); c.retry(100*ms, 100*ms) }},
		{"one attempt too many", invariant.Failures, func(c *cluster) { c.setPolicy(9, false); c.retry(100*ms, 200*ms, 0) }},
		{"a pause without deaths", invariant.Failures, func(c *cluster) { c.do(step.FactPausing) }},
		{"an early death", invariant.Failures, func(c *cluster) { c.setPolicy(9, false); c.requeue(100 * ms); c.do(step.FactDying) }},
		{"a timeout without a backoff", invariant.Failures, func(c *cluster) {
			c.setPolicy(9, false)
			c.now += 10_000 * ms
			c.do(step.FactTimedOut)
			c.deliver(0, 2)
		}},
		{"beyond max_retrying", invariant.Failures, func(c *cluster) { c.setPolicy(1, false); c.requeue(100 * ms); c.publish(0); c.deliver(1, 1) }},
	})
}

func TestRemovals(t *testing.T) {
	check(t, []story{
		{"a TTL ends", "", func(c *cluster) { c.limit(state.Retention{TTL: 100 * ms}); c.now += 100 * ms; c.expire("ttl", 0) }},
		{"too early", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{TTL: 100 * ms}); c.expire("ttl", 0) }},
		{"for the wrong reason", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{TTL: ms}); c.expire("max_age", 0) }},
		{"too late", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{TTL: ms}); c.wait(4000*ms, true) }},
		{"an old message is delivered", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{TTL: ms}); c.retry(0) }},
		{"the oldest is dropped", "", func(c *cluster) {
			c.limit(state.Retention{MaxLength: 1, DropOldest: true})
			c.publish(0)
			c.expire("max_length", 0)
		}},
		{"although a consumer wants it", invariant.RemovalReason, func(c *cluster) {
			c.limit(state.Retention{MaxLength: 1, DropOldest: true})
			c.publish(0)
			c.expire("max_length", 1)
		}},
		{"young history is trimmed", invariant.RemovalReason, func(c *cluster) {
			c.limit(state.Retention{MaxAge: 100 * ms})
			c.proposeTrim()
		}},
		{"history at max_bytes is trimmed", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{MaxBytes: 2}); c.publish(0); c.proposeTrim() }},
		{"a wrong size in memory is no estimate", invariant.RemovalReason, func(c *cluster) {
			c.limit(state.Retention{MaxBytes: 2})
			stored := &c.group.Partition(1).Messages
			m, _ := stored.At(0)
			m.Size, m.Body = 100, nil
			stored.Put(m)
			c.proposeTrim()
		}},
		{"history beyond max_bytes", "", func(c *cluster) { c.limit(state.Retention{MaxBytes: 1}); c.publish(0); c.proposeTrim() }},
		{"history beyond it stays", invariant.RemovalReason, func(c *cluster) {
			c.limit(state.Retention{MaxBytes: 1, KeepUnfinished: true})
			c.publish(0)
			c.deliver(1, 1)
			c.wait(4000*ms, true)
		}},
		{"a spared message waits for its turn", "", func(c *cluster) { c.spare(); c.wait(3500*ms, true) }},
		{"a spared message stays", invariant.RemovalReason, func(c *cluster) { c.spare(); c.wait(5000*ms, true) }},
		{"old history stays", invariant.RemovalReason, func(c *cluster) { c.limit(state.Retention{MaxAge: ms, KeepUnfinished: true}); c.wait(4000*ms, true) }},
		{"an emptied channel delivers", invariant.StaysDone, func(c *cluster) { c.control(state.ControlEmpty, 1); c.failOver(); c.deliver(0, 2) }},
	})
}

func TestReplication(t *testing.T) {
	check(t, []story{
		{"a committed FIN is forgotten", invariant.StaysDone, func(c *cluster) {
			c.do(step.FactFinished)
			c.commit(state.Ledger{Finished: []state.Span{{Hi: 1}}})
			c.failOver()
			c.deliver(0, 2)
		}},
		{"a setting is committed twice", invariant.ValidEntries, func(c *cluster) { c.commitProposals(state.KindSetting, 1, 2, 1) }},
		{"different settings", "", func(c *cluster) { c.commitProposals(state.KindSetting, 1, 2, 3) }},
		{"a channel may be closed twice", "", func(c *cluster) { c.commitProposals(state.KindChannelClose, 1, 1) }},
		{"a FIN is left out", invariant.ProgressRecorded, func(c *cluster) { c.do(step.FactFinished); c.commit(state.Ledger{}) }},
		{"a FIN is never replicated", invariant.ProgressRecorded, func(c *cluster) { c.do(step.FactFinished); c.wait(4000*ms, true) }},
		{"a FIN is invented", invariant.ProgressRecorded, func(c *cluster) { c.commit(state.Ledger{Finished: []state.Span{{Hi: 1}}}) }},
		{"a delay is left out", invariant.ProgressRecorded, func(c *cluster) { c.requeue(ms); c.commit(state.Ledger{}) }},
		{"a failure is left out", invariant.ProgressRecorded, func(c *cluster) {
			c.setPolicy(9, false)
			c.requeue(100 * ms)
			c.commit(state.Ledger{Due: []state.DueTime{{At: c.now + 100*ms}}})
		}},
		{"an attempt is left out", invariant.Attempts, func(c *cluster) { c.retry(0); c.commit(state.Ledger{}) }},
		{"a restart loses a pause", invariant.EntryEffect, func(c *cluster) {
			c.control(state.ControlPause, 1)
			c.group.Partition(1).Channel(1).Paused = false
			c.failOver()
		}},
		{"the wrong message is removed", invariant.EntryEffect, func(c *cluster) {
			c.publish(0)
			c.instead = state.Removal{Partition: 1}.Encode()
			c.apply(state.KindRemoval, state.Removal{Partition: 1, Offset: 1}.Encode())
		}},
		{"a seek goes too far", invariant.EntryEffect, func(c *cluster) {
			c.instead = state.Seek{Partition: 1, Channel: 1, Offset: 1}.Encode()
			c.apply(state.KindSeek, state.Seek{Partition: 1, Channel: 1}.Encode())
		}},
		{"a duplicate is stored", invariant.EntryEffect, func(c *cluster) {
			c.apply(state.KindPublish, publishOf(state.Run{Sequence: state.KeySequence("k")}))
			c.instead = publishOf(state.Run{})
			c.apply(state.KindPublish, publishOf(state.Run{Sequence: state.KeySequence("k")}))
		}},
	})
}

func TestANewWindowKeepsItsShareOfTheKeys(t *testing.T) {
	window := func(maxKeys int64) []byte {
		rules := state.Deduplication{Window: 60_000 * ms, MaxKeys: maxKeys, Partitions: 1}
		return state.Setting{Partition: 1, Name: state.DeduplicationSetting, Value: rules.Encode()}.Encode()
	}
	keeps := func(keys int64) func(c *cluster) {
		return func(c *cluster) {
			c.begin(2)
			for _, key := range []string{"a", "b", "c", "d"} {
				c.apply(state.KindPublish, publishOf(state.Run{Sequence: state.KeySequence(key)}))
			}
			c.instead = window(keys)
			c.apply(state.KindSetting, window(2))
		}
	}
	check(t, []story{{"its share", "", keeps(2)}, {"less", invariant.EntryEffect, keeps(1)}})
}

func TestStoppingBrokerIsExcusedOnlyFromRemovals(t *testing.T) {
	keepOldMessage := func(c *cluster) {
		c.limit(state.Retention{MaxAge: 100 * ms, KeepUnfinished: true})
		c.wait(4000*ms, true)
	}
	check(t, []story{
		{"a serving broker does not trim", invariant.RemovalReason, keepOldMessage},
		{"a stopping broker does not trim", "", func(c *cluster) { c.stopping = true; keepOldMessage(c) }},
		{"a stopping broker lets a lease run on", invariant.Leases, func(c *cluster) { c.stopping = true; c.wait(11_000*ms, true) }},
	})
}

func TestRulesHoldWhenAMessageIsSent(t *testing.T) {
	during := func(change func(c *cluster)) func(c *cluster) {
		return func(c *cluster) {
			c.publish(0)
			c.report(step.Fact{Kind: step.FactAssigned, Offset: 1, Client: "a"})
			change(c)
			c.report(step.Fact{Kind: step.FactSent, Offset: 1, Attempts: 1})
		}
	}
	check(t, []story{
		{"a slow read", "", during(func(c *cluster) { c.now += 1000 * ms })},
		{"a pause", invariant.StaysPaused, during(func(c *cluster) { c.control(state.ControlPause, 1) })},
		{"a time to live", invariant.RemovalReason, during(func(c *cluster) { c.limit(state.Retention{TTL: ms}) })},
		{"a switch to order", invariant.InTurn, during(func(c *cluster) { c.setPolicy(9, true) })},
	})
}

func TestOutlivedMessageMustNotReachItsConsumer(t *testing.T) {
	send := func(isReference bool, then step.FactKind) func(*cluster) {
		return func(c *cluster) {
			ttl := nsq.Header{Name: []byte(nsq.TTLHeader), Value: []byte("1s")}
			stored, sum := state.Content{Headers: []nsq.Header{ttl}, Body: []byte("x")}.Seal()
			c.apply(state.KindPublish, state.AppendStored(state.Run{Count: 1}.Append(state.PublishHead(state.MaxLevel, 1, 0)), stored, sum))
			c.now += 1000 * ms
			c.report(step.Fact{Kind: step.FactAssigned, Offset: 1, Client: "a"})
			c.report(step.Fact{Kind: step.FactSent, Offset: 1, Attempts: 1, IsReference: isReference})
			c.report(step.Fact{Kind: then, Offset: 1})
		}
	}
	check(t, []story{
		{"a whole message", invariant.RemovalReason, send(false, step.FactTakenBack)},
		{"a reference that comes back", "", send(true, step.FactTakenBack)},
		{"a reference that is finished", invariant.RemovalReason, send(true, step.FactFinished)},
		{"a reference that is requeued", invariant.RemovalReason, send(true, step.FactAnswered)},
	})
}

func TestOverloadExcusesOnlyTheWaitOfADyingMessage(t *testing.T) {
	die := func(c *cluster, overloaded bool) {
		c.setPolicy(9, false)
		c.retry(100*ms, 200*ms)
		c.requeue(0)
		c.do(step.FactDying)
		c.tracker.Overloaded = overloaded
		c.wait(4000*ms, true)
	}
	check(t, []story{
		{"a dying message under overload", "", func(c *cluster) { die(c, true) }},
		{"a dying message otherwise", invariant.ProgressRecorded, func(c *cluster) { die(c, false) }},
		{"a FIN under overload", invariant.ProgressRecorded, func(c *cluster) {
			c.tracker.Overloaded = true
			c.do(step.FactFinished)
			c.wait(4000*ms, true)
		}},
	})
}
