package reports

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// holder identifies one broker's copy of one message.
type holder struct{ broker, id string }

// holding is the state of a broker's copy of a message.
type holding struct {
	how     held
	from    string // broker that sent the copy; "" if it came from a client
	syncing bool   // a sync was requested after the write
	token   uint64 // identifies the pending sync
	place   *place // position of the latest write; nil if never written
}

// place is a position in a broker's journal.
type place struct {
	file   uint64
	offset int64
}

type held int

// Values of held.
const (
	inMemory held = iota + 1
	written       // written but not yet synced
	onDisk
)

// addBrokerSteps adds the steps of the failure timeline that only a simulation can see:
// which disks hold a message, where its replication failed, and which broker was leader.
func (t *storyBuilder) addBrokerSteps(moments []history.Moment, effective []effectiveFault) {
	type way struct{ from, to string }
	transfers, arrived := map[uint64]way{}, map[way]bool{}
	var passed []history.Moment // first send for each pair of brokers
	var led []history.Moment
	for _, m := range moments {
		if role, _ := faults.RoleOf(m.Who); role != faults.Broker || m.T > t.proven {
			continue
		}
		var ids []string
		for _, id := range t.ids {
			if m.Involves(id) {
				ids = append(ids, id)
			}
		}
		switch {
		case m.Code == history.MomentProcessEnded:
			t.addLostMessages(m, slices.ContainsFunc(effective, func(f effectiveFault) bool {
				return faults.Kind(f.kind).Spec().CutsPower && f.from == m.T && f.links[0][0] == m.Who
			}))
		case m.Code == history.MomentChannelLost:
			if m.Channel == t.channel {
				t.add(m.T, StepLostChannel, m.Who, "", "%s has lost channel %s, which it had before it went down", m.Who, m.Channel)
			}
		case m.Code == history.MomentSyncRequested, m.Code == history.MomentSyncFinished:
			t.sync(m)
		case m.Code == history.MomentLeaderElected:
			led = append(led, m)
		case m.Code == history.MomentPeerSent && len(ids) > 0:
			w := way{m.Who, m.Peer}
			if _, known := arrived[w]; !known {
				arrived[w] = false
				passed = append(passed, m)
			}
			transfers[m.Event] = w
		default:
			from, fromPeer := transfers[m.From]
			if fromPeer {
				arrived[from] = true
			}
			for _, id := range ids {
				h := holder{m.Who, id}
				now := t.holds[h]
				writes := m.Code == history.MomentWriteRequested
				if writes {
					at := place{m.File, m.Offset}
					if now.place != nil && *now.place != at && !t.twice {
						t.twice = true
						t.add(m.T, StepStoredTwice, m.Who, "", "%s writes %s a second time", m.Who, t.name(id))
					}
					now.place = &at
				}
				switch {
				case writes && now.how < onDisk:
					now.how = written
				case now.how == 0:
					now = holding{how: inMemory, from: from.from}
				}
				t.holds[h] = now
			}
		}
	}
	for _, m := range passed {
		if w := transfers[m.Event]; !arrived[w] {
			t.add(m.T, StepNotReplicated, w.from, "", "%s replicates the message to %s, but it does not arrive", w.from, w.to)
		}
	}
	t.addElections(led, len(effective) <= few)
}

// sync follows a broker's syncs. A message is on its disk once the first sync requested
// after the write has succeeded.
func (t *storyBuilder) sync(m history.Moment) {
	for _, id := range t.ids {
		h := holder{m.Who, id}
		now := t.holds[h]
		switch {
		case now.how != written:
			continue
		case m.Code == history.MomentSyncRequested && !now.syncing:
			now.syncing, now.token = true, m.Token
		case m.Code == history.MomentSyncFinished && now.syncing && m.Token == now.token && !m.Failed:
			now.how = onDisk
			from, to := now.from, m.Who
			if from == "" {
				from, to = to, ""
			}
			t.add(m.T, StepStored, from, to, "%s has synced %s to disk", m.Who, t.name(id))
		}
		t.holds[h] = now
	}
}

// addLostMessages adds a timeline step for each message that a broker lost when its process
// exited.
func (t *storyBuilder) addLostMessages(m history.Moment, power bool) {
	for _, id := range t.ids {
		h := holder{m.Who, id}
		switch now := t.holds[h]; {
		case now.how == inMemory:
			t.add(m.T, StepLostInMemory, m.Who, "", "%s loses %s, which was only in memory", m.Who, t.name(id))
		case now.how == written && power:
			t.add(m.T, StepLostUnsynced, m.Who, "", "%s had not yet synced %s to disk", m.Who, t.name(id))
		default:
			continue
		}
		delete(t.holds, h)
	}
}
