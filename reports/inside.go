package reports

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/sim"
)

// holder is a broker with a message.
type holder struct{ broker, id string }

// holding is how a broker holds a message.
type holding struct {
	how     held
	from    string // the broker that it got it from; "": a client
	syncing bool   // a sync was requested after it was written
	token   uint64 // of that sync
	place   *place // where it was written last; nil if it was not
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
	written       // and not synced yet
	onDisk
)

// inside adds the steps that only a simulation can see: which disks hold a message, where
// its replication failed, and which broker led.
func (t *teller) inside(moments []sim.Moment, troubles []trouble) {
	type way struct{ from, to string }
	tells, arrived := map[uint64]way{}, map[way]bool{}
	var passed []sim.Moment // the first one of each way
	var led []Step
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
			t.ended(m, slices.ContainsFunc(troubles, func(f trouble) bool {
				return f.kind == string(faults.PowerLoss) && f.from == m.T && f.links[0][0] == m.Who
			}))
		case m.Code == history.MomentSyncRequested, m.Code == history.MomentSyncFinished:
			t.sync(m)
		case m.Code == history.MomentLeaderElected:
			led = append(led, newStep(m.T, StepLeaderElected, []string{m.Who}, fmt.Sprintf("%s leads group %d from now on", m.Who, m.Group)))
		case m.Code == history.MomentPeerSent && len(ids) > 0:
			w := way{m.Who, m.Peer}
			if _, known := arrived[w]; !known {
				arrived[w] = false
				passed = append(passed, m)
			}
			tells[m.Event] = w
		default:
			from, told := tells[m.From]
			if told {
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
		if w := tells[m.Event]; !arrived[w] {
			t.add(m.T, StepNotReplicated, w.from, "", "%s passes it on to %s, where it does not arrive", w.from, w.to)
		}
	}
	t.leaders(led, len(troubles) <= few)
}

// sync follows a broker's syncs. A message is on its disk once the first sync requested
// after the write has succeeded.
func (t *teller) sync(m sim.Moment) {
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
			t.add(m.T, StepStored, from, to, "%s has %s on its disk", m.Who, t.name(id))
		}
		t.holds[h] = now
	}
}

// ended adds a step for each message that a broker lost when its process ended.
func (t *teller) ended(m sim.Moment, power bool) {
	for _, id := range t.ids {
		h := holder{m.Who, id}
		switch now := t.holds[h]; {
		case now.how == inMemory:
			t.add(m.T, StepLostInMemory, m.Who, "", "%s had %s in its memory only", m.Who, t.name(id))
		case now.how == written && power:
			t.add(m.T, StepLostUnsynced, m.Who, "", "%s had not synced %s to its disk yet", m.Who, t.name(id))
		default:
			continue
		}
		delete(t.holds, h)
	}
}

// leaders tells who led a cluster, all of them or those that did while a message was
// under way; of a broker alone it is no news.
func (t *teller) leaders(led []Step, all bool) {
	alone := !slices.ContainsFunc(led, func(s Step) bool { return s.At[0] != led[0].At[0] })
	if alone && !slices.ContainsFunc(t.steps, func(s Step) bool { return side(s.To) == 1 && s.To != "" && s.Code == StepStored }) {
		return
	}
	for i, s := range led {
		f := trouble{from: s.T}
		if i+1 < len(led) {
			f.to = led[i+1].T
		}
		if all || t.meanwhile(&f) {
			t.steps = append(t.steps, s)
		}
	}
}
