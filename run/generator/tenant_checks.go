package generator

import (
	"fmt"
	"maps"
	"slices"
)

// This file checks the invariant "tenants":
//
//   - A delivered message was published to its topic.
//   - An acknowledged message stays stored until it is finished or discarded.
//   - A broker ends a subscription only for a reason.
//   - An ephemeral channel, and with it an ephemeral topic, is removed once its clients have
//     left or their brokers have been replaced.

// Inspector shows the tenants' checks what no client can see.
type Inspector interface {
	// CurrentBroker returns a broker that has applied every entry, or "" if none can be trusted to.
	CurrentBroker() string
	// FirstMissing returns the index of the first body that a broker does not store in a topic, or -1.
	FirstMissing(broker, topic string, bodies [][]byte) int
	// Lookup reports whether a broker knows a topic, and whether that has a channel.
	Lookup(broker, topic string) (exists, hasChannel bool)
	// IsReplaced reports whether a broker is no longer a member of the cluster.
	IsReplaced(broker string) bool
	// HasSettled reports whether the brokers have had time without faults to finish what began at a time.
	HasSettled(since int64) bool
	// Report records a violation.
	Report(broker, what string)
}

// SentAway tells the tenants that a broker is closing a connection, or is exiting if that is 0. The
// flag says whether it has a reason of its own, such as a stop or a lost leadership.
func (g *Generator) SentAway(broker string, conn Conn, explained bool) {
	for _, t := range g.tenants {
		if _, joined := t.joined[broker]; joined {
			t.joined[broker] = true
		}
		for _, l := range t.links {
			if l.conn == conn {
				l.unexplained = !explained
			}
		}
	}
}

// checkClosed checks that a subscription has ended for a reason. A refused publish is one.
func (t *tenant) checkClosed(l *tenantLink) {
	if l.subSent && !l.subscribed {
		t.joined[l.broker] = true
	}
	if len(l.unanswered) > 0 {
		t.mayBeRecreated = true
	} else if l.unexplained && l.subscribed && t.usage != unrestricted {
		t.Inspector.Report(l.broker, "the broker closed a subscription to topic "+t.topic+" for no reason: neither the topic nor the channel was deleted")
	}
}

func (t *tenant) checkDelivered(l *tenantLink, m message) {
	if !slices.Contains(t.sent, m) {
		t.Inspector.Report(l.broker, "the broker delivered a message that was never published to topic "+t.topic)
	}
}

// checkStored checks that every acknowledged message is stored until it is finished.
func (t *tenant) checkStored() {
	if t.usage != keepsMessages {
		return
	}
	open := slices.DeleteFunc(slices.Clone(t.sent), func(m message) bool {
		return !slices.Contains(t.acked, m.number) || slices.Contains(t.finished, m.number)
	})
	if broker := t.Inspector.CurrentBroker(); broker != "" && len(open) > 0 {
		if i := t.Inspector.FirstMissing(broker, t.topic, bodiesOf(open)); i >= 0 {
			t.Inspector.Report(broker, fmt.Sprintf("message %d of topic %s was acknowledged and never finished or discarded, but is no longer stored", open[i].number, t.topic))
		}
	}
}

// isAwaited reports whether a broker may keep the ephemeral channel for the tenant's return.
func (t *tenant) isAwaited() bool {
	return slices.ContainsFunc(slices.Sorted(maps.Keys(t.joined)), func(broker string) bool {
		return t.joined[broker] && !t.Inspector.IsReplaced(broker)
	})
}

// awaitRemoval checks that an ephemeral channel or topic goes away, now that the tenant has
// disconnected. It calls then once it has, or the condition no longer holds.
func (t *tenant) awaitRemoval(while func() bool, then func()) {
	since, tenancy := t.world.Now(), t.tenancy
	var poll func()
	poll = func() {
		broker, remains := t.Inspector.CurrentBroker(), true
		if broker != "" {
			exists, hasChannel := t.Inspector.Lookup(broker, t.topic)
			remains = hasChannel || exists && t.usage == ephemeralTopic && !t.mayBeRecreated && !slices.ContainsFunc(slices.Sorted(maps.Keys(t.joined)), t.Inspector.IsReplaced)
		}
		switch settled := t.Inspector.HasSettled(since); {
		case t.tenancy != tenancy || !t.isEphemeral() || !remains || !while() || settled && broker == "" && !t.resting:
			then()
		case settled && broker != "" && !t.isAwaited():
			t.Inspector.Report(broker, "the topic "+t.topic+" or its channel is ephemeral and still exists, although its clients have disconnected or their brokers were replaced")
		default:
			t.later(50*millisecond, poll)
		}
	}
	poll()
}
