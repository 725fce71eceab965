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
	"pestle/systems/target"
)

// Diagnosis says in plain words how a real broker failed.
type Diagnosis struct {
	Sentence string   // the harm and the faults before it, such as "Redis does not start after a power loss."
	Broker   string   // the broker that did not come back; "" for other violations
	Log      []string // the last lines of that broker's log
	Remedies []string // the settings that are known to lose messages, each with its remedy

	Operations []string // the broker's last file operations up to the fault; see FileTrial.Before
}

// Explain sets the run's Diagnosis, Calls and FileTrial. The function walk reads the run's history, and
// is called only if a real broker failed or was swept. A history that cannot be read gives no diagnosis.
func (r *Run) Explain(plan scenarios.Plan, verdict checker.Verdict, walk func(func(*history.Event) error) error) {
	r.Calls = describeCalls(plan)
	slug, v, failed := Subject(verdict)
	r.FileTrial = readFileTrial(plan, failed, walk)
	if !failed || worlds.IsSimulated(r.World) || plan.Target.Kind == "" || v.Headline != "" || aboutApplication(slug) || r.Client.MayExplain(slug) {
		return
	}
	at := slices.IndexFunc(verdict.Properties, func(p checker.Property) bool { return p.Slug == slug })
	f := brokerFailure{target: plan.Target, property: verdict.Properties[at], first: v, trial: r.FileTrial}
	for _, p := range verdict.Properties { // a broker that is down explains a lack of progress
		if p.Slug == checker.ComesBack && len(p.Violations) > 0 && f.property.Class == checker.Liveness && slug != checker.ComesBack {
			f.property, f.first = p, p.Violations[0]
		}
	}
	if f.read(walk, r.Calls) == nil {
		r.Diagnosis = f.diagnose()
	}
}

// brokerFailure is the main violation of a run, with the events that bear on it.
type brokerFailure struct {
	target   target.Target
	property checker.Property
	first    checker.Violation
	trial    *FileTrial

	faults []effectiveFault // those that took effect before the violation
	lives  []history.Event  // the notes about the starts and ends of brokers
	quoted trail            // the message of the violation, if it has one
}

func (f *brokerFailure) read(walk func(func(*history.Event) error) error, calls map[int]string) error {
	f.quoted = trail{Violation: f.first}
	lives := []string{history.NoteReady, history.NoteRestarted, history.NoteExited, history.NoteCrashed, history.NoteAbsent, filepoint.NoteNoStart, filepoint.NoteRefuses}
	var edges []history.Event
	err := walk(func(e *history.Event) error {
		f.quoted.observe(e)
		switch {
		case e.Ev == history.Fault:
			edges = append(edges, *e)
		case e.Ev == history.Note && slices.Contains(lives, e.What):
			f.lives = append(f.lives, *e)
		}
		return nil
	})
	f.faults = slices.DeleteFunc(effectiveFaults(edges, calls), func(x effectiveFault) bool { return x.from > f.first.T })
	return err
}

func (f *brokerFailure) diagnose() *Diagnosis {
	d := &Diagnosis{}
	who, harm := f.target.Product(), f.harm()
	var suspects []effectiveFault
	switch f.property.Slug {
	case checker.ComesBack:
		d.Broker, _, _ = strings.Cut(f.first.Detail, " ")
		life := f.lastLifeOf(d.Broker)
		harm, suspects = life.harm(f.first), f.faultsOn(d.Broker, life)
		_, d.Log = cutLog(life.end.Text)
		if f.target.Size() > 1 {
			who = "One " + who + " broker"
		}
	case checker.NoDataLoss, checker.LastValue:
		suspects, d.Remedies = f.threats(), f.target.LossySettings(f.outage())
	}
	if len(suspects) == 0 && !f.tracesMessage() {
		suspects = f.faults
	}
	d.Sentence = who + " " + harm + " " + f.circumstances(suspects) + "."
	f.trial.blame(d, who, harm)
	return d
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
	checker.AckFinality:                                      "delivers a finished message again",
	checker.ConfirmedFinish:                                  "delivers a finished message again",
	checker.AdminCalls:                                       "does not carry out an administrative call",
	checker.PositionConsistency:                              "contradicts itself about the position of a message",
	checker.LastValue:                                        "does not keep the last value of a key",
}

func (f *brokerFailure) harm() string {
	slug := f.property.Slug
	return cmp.Or(harms[slug+"/"+f.first.Code], harms[slug], "violates "+slug)
}

// life is what became of a broker since it was last ready before a violation.
type life struct {
	readyAt     int64
	restartedAt int64         // when it was first started again after readyAt; 0 if it was not
	end         history.Event // the first note of an exit, a crash or an absence; the zero Event if there is none
	recovered   bool          // it became ready after the violation, without such a note
}

func (f *brokerFailure) lastLifeOf(broker string) (l life) {
	for _, e := range f.lives {
		switch {
		case e.Target != broker:
		case e.What == history.NoteReady && e.T <= f.first.T:
			l = life{readyAt: e.T}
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

// faultsOn returns the faults that affected a broker since it was last ready. If it failed to
// start again, a fault that had ended before it went down counts only if it can leave a trace.
func (f *brokerFailure) faultsOn(broker string, l life) []effectiveFault {
	return slices.DeleteFunc(slices.Clone(f.faults), func(x effectiveFault) bool {
		spec, _ := faults.Find(faults.Kind(x.kind))
		lasting := x.threatensData() || spec.Class == faults.OfMedia || slices.Contains([]faults.Kind{faults.FsyncError, faults.DiskWriteShort, faults.Command}, spec.Kind)
		since := l.readyAt
		if !lasting {
			since = max(since, l.restartedAt)
		}
		return !slices.Contains(x.processes(), broker) || x.to != 0 && x.to < since
	})
}

// tracesMessage reports whether the violation is the loss of a message whose ack the history has.
func (f *brokerFailure) tracesMessage() bool {
	return f.property.Slug == checker.NoDataLoss && f.quoted.ackedAt > 0
}

// threats returns the faults that may have destroyed data. If the violation quotes a message, only
// the faults count that were active while it was lost: those that threaten data, or else those that
// hit a broker. If there was neither, an earlier fault may have left the cluster broken.
func (f *brokerFailure) threats() []effectiveFault {
	where := func(is func(effectiveFault) bool) []effectiveFault {
		return slices.DeleteFunc(slices.Clone(f.faults), func(x effectiveFault) bool { return !is(x) })
	}
	if !f.tracesMessage() {
		return where(func(x effectiveFault) bool { return x.threatensData() })
	}
	from, to := f.quoted.window()
	began := func(x effectiveFault) bool { return x.from <= to }
	active := func(x effectiveFault) bool { return began(x) && (x.to == 0 || x.to >= from) }
	hitsBroker := func(x effectiveFault) bool { return slices.ContainsFunc(x.processes(), isBroker) }
	for _, is := range []func(effectiveFault) bool{
		func(x effectiveFault) bool { return active(x) && x.threatensData() },
		func(x effectiveFault) bool { return active(x) && hitsBroker(x) },
		func(x effectiveFault) bool { return began(x) && hitsBroker(x) },
	} {
		if list := where(is); len(list) > 0 {
			return list
		}
	}
	return where(began)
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
		if x.kind != string(faults.PowerLoss) {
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
		if len(dark) >= f.target.Size() {
			worst = target.Blackout
		}
	}
	return worst
}

// circumstances returns a phrase such as "after a power loss". It names the suspects.
// If there are too many to tell which mattered, it only counts them.
func (f *brokerFailure) circumstances(suspects []effectiveFault) string {
	var names []string
	for _, x := range suspects {
		if !slices.Contains(names, x.indefiniteName()) {
			names = append(names, x.indefiniteName())
		}
	}
	last := len(names) - 1
	switch {
	case len(names) == 0 && len(f.faults) > 0:
		return "before any fault"
	case len(names) == 0:
		return "without any fault"
	case len(names) == 1:
		return "after " + names[0]
	case len(names) <= few:
		return "after " + strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return "after " + format.Counted(int64(len(suspects)), "fault") + ", the last of them " + suspects[len(suspects)-1].indefiniteName()
}

// sentence returns the Sentence, or "" if there is no diagnosis.
func (d *Diagnosis) sentence() string {
	if d == nil {
		return ""
	}
	return d.Sentence
}

// lines returns the diagnosis's part of a terminal summary's conclusion.
func (d *Diagnosis) lines() (text string) {
	if d == nil {
		return ""
	}
	label := "last calls"
	for _, operation := range d.Operations {
		text += labelled(label, operation)
		label = ""
	}
	label = "log"
	for _, line := range d.Log {
		text, label = text+labelled(label, "> "+line), ""
	}
	for _, remedy := range d.Remedies {
		text += labelled("hint", remedy)
	}
	return text
}
