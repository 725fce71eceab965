package reports

import (
	"cmp"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/filepoint"
	"pestle/internal/format"
	"pestle/internal/worlds"
	"pestle/scenarios"
	"pestle/services/check"
	"pestle/systems/target"
)

// Diagnosis says in plain words how a real broker failed.
type Diagnosis struct {
	Sentence string   // the harm and the faults before it, such as "Redis does not start after a power loss."
	Broker   string   // the broker that did not come back; "" for other violations
	Log      []string // the last lines of that broker's log
	Remedies []string // the settings that are known to lose messages, each with its remedy
	IsOwners bool     // some of the remedies are changes to the setup of the brokers' owner
	Doubt    string   // how the run's disk may have caused the failure; "" if it cannot have

	Operations []string // the broker's last file operations up to the fault; see FileTrial.Before
}

// Explain sets the run's Diagnosis, Explanations, Calls and FileTrial. The function walk reads the run's
// history, and is called only if the run failed or was swept. A history that cannot be read explains
// nothing. A simulated run has no diagnosis.
func (r *Run) Explain(plan scenarios.Plan, verdict checker.Verdict, walk func(func(*history.Event) error) error) {
	r.Calls = describeCalls(plan)
	slug, _, failed := Subject(verdict)
	r.FileTrial = readFileTrial(plan, failed, walk)
	simulated := worlds.IsSimulated(r.World)
	if !failed || plan.Target.Kind == "" || check.IsProperty(slug) {
		return
	}
	seen := &runEvents{plan: plan, fullAt: map[string]int64{}, setup: r.Setup, mayMissSyncs: plan.MayMissSyncs(r.World)}
	if seen.read(walk, r.Calls) != nil {
		return
	}
	r.Explanations = nil
	for i, v := range examplesOfHarms(verdict) {
		f := seen.failure(underlying(verdict, v))
		x := Explanation{Property: v.property.Slug, Code: v.Code}
		var d *Diagnosis
		switch {
		case simulated, r.Client.MayExplain(v.property.Slug):
		case v.Headline != "":
			x.Headline = r.service(verdict).Sentence(check.Violation(v.Violation))
		default:
			d = f.diagnose(r.FileTrial)
			if r.KnownBugOf(v.property.Slug, v.Code) != "" { // the broker's own bug explains the harm
				d.Doubt = ""
			}
			x.Headline, x.Hints, x.Doubt = d.Sentence, d.Remedies, d.Doubt
		}
		if i == 0 {
			r.Diagnosis = d
		}
		if r.FileTrial != nil || plan.Demands().ChoosesFaults { // the trial's fault is the cause
			return
		}
		if i == 0 {
			r.blamed = f.blamedFaults()
		}
		f.nameSuspects(&x)
		x.HazardFailures = f.failedHazards(verdict.Hazards, x.Others)
		r.Explanations = append(r.Explanations, x)
	}
}

// underlying returns the violation that explains v: a broker that is down explains a lack of progress.
func underlying(verdict checker.Verdict, v examined) examined {
	down := slices.IndexFunc(verdict.Properties, func(p checker.Property) bool { return p.Slug == checker.ComesBack && len(p.Violations) > 0 })
	if down < 0 || v.property.Slug == checker.ComesBack || v.property.Class != checker.Liveness {
		return v
	}
	return examined{verdict.Properties[down], verdict.Properties[down].Violations[0]}
}

// runEvents is what the explanations need of a history.
type runEvents struct {
	plan      scenarios.Plan
	setup     *target.Setup    // may be nil
	evictedAt int64            // when a broker was first seen to have evicted the topic; 0 if none was
	fullAt    map[string]int64 // when each broker was first seen at its limit on memory
	origin    int64
	effective []effectiveFault
	lives     []history.Event // the notes about the starts and ends of brokers
	watch     SuspectWatch
	settles   bool // the run has settled its messages after an episode

	mayMissSyncs bool // see scenarios.Plan.MayMissSyncs
}

func (r *runEvents) read(walk func(func(*history.Event) error) error, calls map[int]string) error {
	lives := []string{history.NoteReady, history.NoteRestarted, history.NoteExited, history.NoteCrashed, history.NoteAbsent, filepoint.NoteNoStart, filepoint.NoteRefuses}
	var edges []history.Event
	begun := false
	err := walk(func(e *history.Event) error {
		if !begun {
			begun, r.origin = true, e.T
		}
		r.watch.Observe(e)
		r.settles = r.settles || e.What == history.NoteSettling
		switch {
		case e.Ev == history.Fault:
			edges = append(edges, *e)
		case e.Ev == history.Note && e.What == history.NoteEvicted:
			r.evictedAt = cmp.Or(r.evictedAt, e.T)
		case e.Ev == history.Note && e.What == history.NoteMemoryFull:
			r.fullAt[e.Target] = cmp.Or(r.fullAt[e.Target], e.T)
		case e.Ev == history.Note && slices.Contains(lives, e.What):
			r.lives = append(r.lives, *e)
		}
		return nil
	})
	r.effective = effectiveFaults(edges, calls)
	return err
}

// brokerFailure is one violation of a run, with the events that bear on it.
type brokerFailure struct {
	*runEvents
	slug   string
	first  checker.Violation
	listed []checker.Violation // those of the same property that the verdict lists

	faults   []effectiveFault // those that took effect before the violation
	suspects []Suspect
	evicted  bool // an eviction explains the violation, so no fault is blamed
}

// noticedWithin is how much earlier than the harness a client may notice that a broker's memory is full, in ns.
const noticedWithin = 2 * second

// ranOutOfMemory reports whether the violation is the end of a broker that had just reached its limit on
// memory, and that no fault has hit since.
func (f *brokerFailure) ranOutOfMemory() bool {
	broker, _, _ := strings.Cut(f.first.Detail, " ")
	full, wasFull := f.fullAt[broker]
	cameLater := func(x effectiveFault) bool { return x.hitsBroker() && x.from >= full }
	return f.slug == checker.ComesBack && wasFull && full <= f.first.T+noticedWithin && !slices.ContainsFunc(f.faults, cameLater)
}

// followsEviction reports whether a violation about messages came after a broker had evicted the topic.
func (r *runEvents) followsEviction(v examined) bool {
	return r.evictedAt != 0 && r.evictedAt <= v.T+noticedWithin && v.property.Slug != checker.ComesBack
}

func (r *runEvents) failure(v examined) *brokerFailure {
	if r.followsEviction(v) {
		return &brokerFailure{runEvents: r, slug: v.property.Slug, first: v.Violation, evicted: true}
	}
	suspects := r.watch.Of(v.property.Slug, v.Violation, r.plan.Faults)
	return &brokerFailure{
		runEvents: r, slug: v.property.Slug, first: v.Violation, listed: v.property.Violations,
		suspects: r.watch.Narrow(suspects, v.property, r.plan.Faults),
		faults:   slices.DeleteFunc(slices.Clone(r.effective), func(x effectiveFault) bool { return x.from > v.T }),
	}
}

// blamedFaults returns the numbers of the faults of the most likely suspects.
func (f *brokerFailure) blamedFaults() (refs []int) {
	for _, s := range f.suspects[:min(len(f.suspects), few)] {
		for _, x := range f.faultsOf(s) {
			refs = append(refs, x.ref)
		}
	}
	return refs
}

// diagnose words the failure. trial may be nil.
func (f *brokerFailure) diagnose(trial *FileTrial) *Diagnosis {
	d := &Diagnosis{}
	who, harm := f.plan.Target.Product(), harmOf(f.slug, f.first.Code)
	switch f.slug {
	case checker.ComesBack:
		d.Broker, _, _ = strings.Cut(f.first.Detail, " ")
		life := f.lastLifeOf(d.Broker)
		harm = life.harm(f.first)
		_, d.Log = cutLog(life.end.Text)
		if f.plan.Target.Size() > 1 {
			who = "One " + who + " broker"
		}
	case checker.ProducerProgress, checker.ConsumerProgress:
		f.hintAtStall(d)
	case checker.CommitMonotonic:
		d.hintAt(f.explainingDangers())
	case checker.NoDataLoss, checker.LastValue:
		f.hintAtLoss(d)
		if f.mayMissSyncs && d.Remedies == nil && f.outage() >= target.PowerWasLost {
			d.Doubt = f.describeUnseenSyncs()
		}
	}
	d.Sentence = who + " " + harm + " " + f.circumstances() + "."
	trial.blame(d, who, harm)
	return d
}

// describeUnseenSyncs returns the doubt about a loss on the FUSE disk, with a test that the target allows.
func (f *brokerFailure) describeUnseenSyncs() string {
	text := "The FUSE disk of this run does not see the calls sync and syncfs. If the broker relies on them, that may be the cause. " +
		"A scenario without disk faults, whose power losses have no model, uses the real disk; a loss there has another cause."
	if f.plan.TracesSyncs() {
		text += " With --world process, Pestle honours these calls on the FUSE disk too."
	}
	return text
}

// harms holds what a broker does if it violates a property, or one cause of it.
var harms = map[string]string{
	checker.NoDataLoss:                                       "loses acknowledged messages",
	checker.NoDataLoss + "/topic-vanished":                   "loses a topic",
	checker.NoDataLoss + "/channel-vanished":                 "loses a channel",
	checker.NoDataLoss + "/" + checker.CauseBatchTorn:        "delivers only a part of a batch",
	checker.NoDataLoss + "/" + checker.CauseMissingOnReplica: "lacks acknowledged messages on a replica",
	checker.NoDataLoss + "/" + checker.CauseDuplicateAckLost: "loses messages that it acknowledged as duplicates",
	checker.NoDataCorruption:                                 "delivers a damaged message",
	checker.NoPhantomMessages:                                "delivers a message that nobody sent",
	checker.MessageOrdering:                                  "delivers messages out of order",
	checker.DeliveryGuarantee:                                "delivers a message more often than it may",
	checker.ProducerProgress:                                 "does not acknowledge messages in time",
	checker.ConsumerProgress:                                 "does not deliver messages in time",
	checker.Drain:                                            "does not deliver its backlog",
	checker.Drain + "/finished-message-kept":                 "keeps finished messages in a work queue",
	checker.Drain + "/" + checker.CauseMessageStranded:       "strands acknowledged messages",
	checker.AckFinality:                                      "delivers a finished message again",
	checker.ConfirmedFinish:                                  "delivers a finished message again",
	checker.Refusals:                                         "refuses or drops clients when it should be available",
	checker.AdminCalls:                                       "does not carry out an administrative call",
	checker.PositionConsistency:                              "contradicts itself about the position of a message",
	checker.LastValue:                                        "does not keep the last value of a key",
}

// DescribeHarm returns a sentence that says what a broker does if it violates a property with the cause that has
// a code. It returns "" if the property has no such sentence.
func DescribeHarm(slug, code string) string {
	if harms[slug] == "" {
		return ""
	}
	return "The broker " + harmOf(slug, code) + "."
}

func harmOf(slug, code string) string {
	return cmp.Or(harms[slug+"/"+code], harms[slug], "violates "+slug)
}

// life is what became of a broker since it was last ready before a violation.
type life struct {
	restartedAt int64         // when it was first started again after that; 0 if it was not
	end         history.Event // the first note of an exit, a crash or an absence; the zero Event if there is none
	recovered   bool          // it became ready after the violation, without such a note
}

func (f *brokerFailure) lastLifeOf(broker string) (l life) {
	for _, e := range f.lives {
		switch {
		case e.Target != broker:
		case e.What == history.NoteReady && e.T <= f.first.T:
			l = life{}
		case e.What == history.NoteReady:
			l.recovered = true
			return l
		case e.What == history.NoteRestarted:
			l.restartedAt = cmp.Or(l.restartedAt, e.T)
		case e.T >= f.first.T:
			l.end = e
			return l
		}
	}
	return l
}

func (l life) harm(v checker.Violation) string {
	says := func(words string) bool {
		text, _ := cutLog(l.end.Text)
		return strings.Contains(text, words)
	}
	switch {
	case l.end.What == filepoint.NoteNoStart:
		return "does not start"
	case l.end.What == filepoint.NoteRefuses:
		return "does no work although it was restarted"
	case l.recovered:
		return "takes too long to start"
	case l.end.What == history.NoteCrashed && l.restartedAt > 0:
		return "crashes while it starts"
	case l.end.What == history.NoteCrashed:
		return "crashes"
	case l.end.What == history.NoteExited && l.restartedAt > 0, says("times in a row"):
		return "does not start"
	case l.end.What == history.NoteExited:
		return "exits"
	case says("did not shut down"):
		return "does not shut down"
	case says("did not catch up"):
		return "does not catch up"
	case says("did not join"):
		return "does not join its cluster"
	case says("did not become ready") && !says(history.AbsentButResponds):
		return "hangs while it starts"
	case l.restartedAt > 0 || v.Code == "broker-not-ready":
		return "does not become ready"
	}
	return "stops responding"
}

func isBroker(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Broker
}

// outage returns the worst that happened to the brokers before the violation.
func (f *brokerFailure) outage() (worst target.Outage) {
	for _, x := range f.faults {
		if x.threatensData() || x.kind == string(faults.Partition) {
			worst = max(worst, target.BrokerEnded)
		}
		if !faults.Kind(x.kind).Spec().CutsPower {
			continue
		}
		worst = max(worst, target.PowerWasLost)
		dark := map[string]bool{}
		for _, other := range f.faults {
			if other.kind == x.kind && other.from <= x.from && (other.to == 0 || other.to >= x.from) {
				for _, broker := range other.processes() {
					dark[broker] = true
				}
			}
		}
		if len(dark) >= f.plan.Target.Size() {
			worst = target.Blackout
		}
	}
	return worst
}

// namedFaults returns the faults that the headline names, in their order: that of each suspect. If the
// only suspect is an episode, they include whatever else broke a broker in it.
func (f *brokerFailure) namedFaults() []effectiveFault {
	list := f.faults
	if len(f.suspects) == 1 {
		list = f.faultsOf(f.suspects[0])
	}
	return slices.DeleteFunc(slices.Clone(list), func(x effectiveFault) bool {
		isSuspect := slices.ContainsFunc(f.suspects, func(s Suspect) bool { return s.Fault == x.ref })
		assists := len(f.suspects) == 1 && x.hitsBroker() && len(f.hazardsOfFault(&x)) > 0
		return !isSuspect && !assists
	})
}

// circumstances returns a phrase such as "after a power loss". It names the suspects.
// If there are too many kinds of them, it names only the most likely one.
func (f *brokerFailure) circumstances() string {
	var names []string
	for _, x := range f.namedFaults() {
		if !slices.Contains(names, x.indefiniteName()) {
			names = append(names, x.indefiniteName())
		}
	}
	last := len(names) - 1
	switch {
	case f.evicted:
		return "when it evicts keys to free memory"
	case f.ranOutOfMemory():
		return "when it runs out of memory"
	case len(names) == 0 && len(f.faults) > 0 && f.slug == checker.Drain:
		return "although no fault hit the oldest message in it"
	case len(names) == 0 && len(f.faults) > 0:
		return "before any fault"
	case len(names) == 0:
		return "without any fault"
	case len(names) == 1:
		return "after " + names[0]
	case len(names) <= few, len(f.suspects) == 1:
		return "after " + strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return "after one of " + format.Counted(int64(len(f.suspects)), "fault") + ", most likely " + f.fault(f.suspects[0].Fault).indefiniteName()
}

// sentence returns the Sentence, or "" if there is no diagnosis.
func (d *Diagnosis) sentence() string {
	if d == nil {
		return ""
	}
	return d.Sentence
}
