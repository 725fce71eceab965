package checker

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// confirmAfter is how long a directory's answers must stay wrong, in ns. The harness records
// the start and the end of a fault a little late, so a single answer proves nothing.
const confirmAfter = noticeLag

// forgetAfter is how long a directory's answers must be right, in ns, before a wrong one starts
// a new series. A directory that keeps changing its answer is as wrong as one that does not.
const forgetAfter = 10_000_000_000

// directories follows what the directories list and which brokers are up, for the properties
// join and directory-truth.
type directories struct {
	join  join
	truth directoryTruth

	all     []*directory
	brokers []*listedBroker // In order of first mention.
	over    bool            // The harness may stop the brokers now, and does not record that.
}

// directory is one source of broker lists.
type directory struct {
	name                        string
	since                       int64 // Time from which it was watched.
	join, exited, silent, reach int64 // See history.BoundJoin and the following.
	entries                     []listing
	strange                     bool // It has listed an address that no broker has.
}

// listing is the state of one broker in one directory. It has the broker's index.
type listing struct {
	listedAt   int64 // Time of the latest answer that had the broker; 0 if none.
	wrongSince int64 // Time of the first of the current series of wrong answers; 0 if there is none.
	wrongAt    int64 // Time of the latest wrong answer.
	reported   bool  // That series has been reported.
	excused    int64 // The broker's changedAt when a wrong answer about it was last counted as excused.
	counted    int64 // The broker's changedAt when its arrival or departure was last counted as checked.
}

// listedBroker is what the history says about one broker.
type listedBroker struct {
	name      string
	member    bool
	state     presence
	changedAt int64 // Time when the state or the membership last changed.
	reached   bool  // A consumer has connected since the broker last exited, or that has been reported as missing.
}

type presence uint8

const (
	brokerUp       presence = iota
	brokerStarting          // It may be listed or not.
	brokerExited
	brokerUnpowered // Its connections were not closed.
	brokerFrozen
)

func (s *directories) broker(name string) *listedBroker {
	i := slices.IndexFunc(s.brokers, func(b *listedBroker) bool { return b.name == name })
	if i < 0 {
		i, s.brokers = len(s.brokers), append(s.brokers, &listedBroker{name: strings.Clone(name)})
	}
	return s.brokers[i]
}

func isBrokerName(name string) bool {
	role, ok := faults.RoleOf(name)
	return ok && role == faults.Broker
}

// observe handles any event. It records those that change a broker's state, and checks the
// directories' answers.
func (s *directories) observe(e *history.Event) error {
	switch {
	case e.Ev == history.Phase && e.What == history.PhaseVerify:
		s.over = true
	case s.over || e.Ev != history.Note && e.Ev != history.Fault:
	case e.Ev == history.Note && e.What == history.NoteDirectory:
		return s.declare(e)
	case e.Ev == history.Note && e.What == history.NoteListed:
		return s.check(e)
	case e.Peer != "" || !isBrokerName(e.Target):
	case e.Ev == history.Fault:
		s.broker(e.Target).fault(e)
	case e.What == history.NoteConnected:
		if s.join.run.consumerByName[e.Src] != nil {
			s.broker(e.Target).reached = true
		}
	default:
		s.broker(e.Target).note(e)
	}
	return nil
}

func (b *listedBroker) become(state presence, now int64) {
	if state == brokerExited || state == brokerUnpowered {
		b.reached = false
	}
	b.state, b.changedAt = state, now
}

func (b *listedBroker) fault(e *history.Event) {
	spec, effective := faults.Kind(e.What).Spec(), e.Edge == history.EdgeEffective
	switch {
	case effective && spec.CutsPower:
		b.become(brokerUnpowered, e.T)
	case effective && spec.Ends:
		b.become(brokerExited, e.T)
	case effective && spec.Pauses && b.state == brokerUp:
		b.become(brokerFrozen, e.T)
	case !effective && spec.Pauses && b.state == brokerFrozen:
		b.become(brokerUp, e.T)
	}
}

func (b *listedBroker) note(e *history.Event) {
	switch e.What {
	case history.NoteExited, history.NoteCrashed:
		b.become(brokerExited, e.T)
	case history.NoteRestarted:
		b.become(brokerStarting, e.T)
	case history.NoteReady:
		if b.state != brokerFrozen {
			b.become(brokerUp, e.T)
		}
	case history.NoteMember, history.NoteAdded:
		b.member, b.changedAt = true, e.T
	case history.NoteChanging:
		b.member = false
	case history.NoteRemoved:
		b.member = false
		b.become(brokerExited, e.T)
	}
}

func (s *directories) named(name string) *directory {
	if i := slices.IndexFunc(s.all, func(d *directory) bool { return d.name == name }); i >= 0 {
		return s.all[i]
	}
	return nil
}

// declare handles a NoteDirectory.
func (s *directories) declare(e *history.Event) error {
	if e.Target == "" || s.named(e.Target) != nil {
		return fmt.Errorf("a directory must have a name, and be declared once")
	}
	d := &directory{name: strings.Clone(e.Target), since: e.T}
	bounds := map[string]*int64{history.BoundJoin: &d.join, history.BoundExited: &d.exited, history.BoundSilent: &d.silent, history.BoundReach: &d.reach}
	for pair := range strings.FieldsSeq(e.Text) {
		name, text, _ := strings.Cut(pair, "=")
		value, err := strconv.ParseInt(text, 10, 56) // sums of bounds and times must not overflow
		if bounds[name] == nil || err != nil || value < 0 {
			return fmt.Errorf("%.40q is not a bound of a directory, such as join=1000000000", pair)
		}
		*bounds[name] = value
	}
	s.all = append(s.all, d)
	return nil
}

// answer is one directory's answer about one broker.
type answer struct {
	*listing
	from   *directory
	about  *listedBroker
	asked  int64 // Time when the query was sent.
	listed bool
}

// check handles a NoteListed.
func (s *directories) check(e *history.Event) error {
	n := runnote.Read[runnote.Listed](e)
	d := s.named(n.Directory)
	if d == nil {
		return fmt.Errorf("%.40q was not declared as a directory", n.Directory)
	}
	names := strings.Fields(n.Brokers)
	s.truth.checkAddresses(d, names, e)
	for i, b := range s.brokers {
		d.entries = grown(d.entries, i)
		a := answer{&d.entries[i], d, b, e.T - n.Took, slices.Contains(names, b.name)}
		mustList, stale := s.mustList(a), s.truth.isStale(a)
		missing := !a.listed && mustList
		wrong := missing || a.listed && stale
		if wrong {
			a.wrongAt = e.T
		}
		switch {
		case !wrong:
			if !mustList && !stale || e.T > a.wrongAt+forgetAfter {
				a.wrongSince, a.reported = 0, false
			}
			s.count(a, mustList)
		case a.wrongSince == 0:
			a.wrongSince = e.T
		case a.reported || a.asked-a.wrongSince < confirmAfter:
		case !missing:
			a.reported = true
			s.truth.reportStale(a)
		case a.listedAt > max(b.changedAt, s.lastDisruption(a)):
			a.reported = true
			s.truth.reportDropped(a)
		default:
			a.reported = true
			s.join.reportUnlisted(a)
		}
		if a.listed {
			a.listedAt = e.T
			s.join.checkReached(a)
		}
	}
	return nil
}

// excuse counts a wrong answer as excused, once for each change of the broker's state.
func (a answer) excuse(f *findings, by excuseCause) {
	if a.excused != a.about.changedAt && f.excuse(by) {
		a.excused = a.about.changedAt
	}
}

// mustList reports whether the broker and the directory have both been well for long enough
// that the answer must have the broker.
func (s *directories) mustList(a answer) bool {
	r, began := s.join.run, a.from.since
	var numbers []int
	for _, name := range []string{a.about.name, a.from.name} {
		if isBrokerName(name) {
			b := s.broker(name)
			if !b.member || b.state != brokerUp {
				return false
			}
			began, numbers = max(began, b.changedAt), append(numbers, r.brokers.of(name))
		}
	}
	if a.from.join == 0 || a.asked < began+a.from.join {
		return false
	}
	for _, number := range numbers {
		const of = anyDisruption | damagedBroker
		from := max(began, r.onBrokers.lastEnd(number, of))
		if failed := r.onBrokers.lastEnd(number, diskError); failed > began { // It may stay away until it is restarted.
			from = max(from, failed+damageFoundWithin)
		}
		if !a.listed && r.onBrokers.during(number, a.listedAt-a.from.silent-noticeLag, a.listedAt+noticeLag, cpuStarved) != 0 { // It may have missed its heartbeats.
			from = max(from, a.listedAt)
		}
		if r.onBrokers.active(number, of) != 0 || !r.passed(deadline{from: from, allowed: a.from.join, on: r.onBrokers.of(number)}, a.asked+1) {
			a.excuse(s.owner(a), r.onBrokers.since(number, began+1, of|cpuStarved).when(!a.listed))
			return false
		}
	}
	return true
}

// owner returns the findings of the property that a broker's absence from an answer concerns.
func (s *directories) owner(a answer) *findings {
	if a.listedAt > a.about.changedAt {
		return &s.truth.findings
	}
	return &s.join.findings
}

// lastDisruption returns the time when the last disruption of an answer's broker or directory
// ended.
func (s *directories) lastDisruption(a answer) int64 {
	r := s.join.run
	return max(r.onBrokers.of(r.brokers.of(a.about.name)).lastEnd(anyDisruption), r.onBrokers.of(r.brokers.of(a.from.name)).lastEnd(anyDisruption))
}

// count counts a correct answer as evidence.
func (s *directories) count(a answer, mustList bool) {
	if a.listed && mustList {
		s.truth.listings++
	}
	switch b := a.about; {
	case a.counted == b.changedAt || a.asked < b.changedAt:
	case a.listed && b.state == brokerUp && b.member:
		a.counted = b.changedAt
		s.join.listed++
	case !a.listed && b.state >= brokerExited && a.listedAt > 0:
		a.counted = b.changedAt
		s.truth.departures++
	}
}

// noDirectory is why the properties of discovery do not apply to a run without it.
const noDirectory = "the consumers do not discover their brokers"
