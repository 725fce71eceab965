package reports

import (
	"slices"
	"strings"

	"pestle/faults"
	"pestle/sim"
)

// holder is a broker with a message.
type holder struct{ broker, id string }

// holding is how a broker holds a message.
type holding struct {
	how   held
	from  string // the broker that it got it from; "": a client
	token string // of the sync that the written message waits for; "": none was asked for
	place string // where it was written last
}

type held int

// Values of held.
const (
	inMemory held = iota + 1
	written       // and not synced yet
	onDisk
)

// inside tells what only a simulation sees: on whose disk a message is, which broker
// passed it on in vain, and who led.
func (t *teller) inside(moments []sim.Moment, troubles []trouble) {
	type way struct{ from, to string }
	tells, arrived := map[uint64]way{}, map[way]bool{}
	var passed []sim.Moment // the first one of each way
	var led []Step
	for _, m := range moments {
		if role, _ := faults.RoleOf(m.Who); role != faults.Broker || m.T > t.proven {
			continue
		}
		words := strings.Fields(m.What)
		var ids []string
		for _, id := range t.ids {
			if slices.Contains(words, id) {
				ids = append(ids, id)
			}
		}
		switch what := m.What; {
		case strings.HasPrefix(what, "end "):
			t.ended(m, slices.ContainsFunc(troubles, func(f trouble) bool {
				return f.kind == string(faults.PowerLoss) && f.from == m.T && f.links[0][0] == m.Who
			}))
		case strings.HasPrefix(what, "effect sync "), strings.HasPrefix(what, "event synced "):
			t.sync(m, words)
		case sim.Leads(what):
			led = append(led, Step{T: m.T, At: []string{m.Who}, Look: "note", Text: m.Who + " leads group " + strings.TrimSuffix(words[3], ":") + " from now on"})
		case strings.HasPrefix(what, "effect tell ") && len(ids) > 0:
			w := way{m.Who, words[2]}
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
				writes := strings.HasPrefix(what, "effect write ")
				if writes {
					place := strings.Join(words[:6], " ")
					if now.place != "" && now.place != place && !t.twice {
						t.twice = true
						t.add(m.T, "bad", m.Who, "", "%s writes %s a second time", m.Who, t.name(id))
					}
					now.place = place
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
			t.add(m.T, "bad", w.from, "", "%s passes it on to %s, where it does not arrive", w.from, w.to)
		}
	}
	t.leaders(led, len(troubles) <= few)
}

// sync tells which messages are on a broker's disk once the sync is done that was
// asked for after they were written.
func (t *teller) sync(m sim.Moment, words []string) {
	for _, id := range t.ids {
		h := holder{m.Who, id}
		now := t.holds[h]
		switch {
		case now.how != written:
			continue
		case words[0] == "effect" && now.token == "":
			now.token = words[len(words)-1]
		case words[0] == "event" && words[len(words)-1] == now.token: // behind that of a failed one stands why
			now.how = onDisk
			from, to := now.from, m.Who
			if from == "" {
				from, to = to, ""
			}
			t.add(m.T, "stored", from, to, "%s has %s on its disk", m.Who, t.name(id))
		}
		t.holds[h] = now
	}
}

// ended tells which messages a broker did not keep.
func (t *teller) ended(m sim.Moment, power bool) {
	for _, id := range t.ids {
		h := holder{m.Who, id}
		switch now := t.holds[h]; {
		case now.how == inMemory:
			t.add(m.T, "bad", m.Who, "", "%s had %s in its memory only", m.Who, t.name(id))
		case now.how == written && power:
			t.add(m.T, "bad", m.Who, "", "%s had not synced %s to its disk yet", m.Who, t.name(id))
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
	if alone && !slices.ContainsFunc(t.steps, func(s Step) bool { return side(s.To) == 1 && s.To != "" && s.Look == "stored" }) {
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
