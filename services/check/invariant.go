package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/finding"
	"pestle/internal/phrase"
)

// The codes of the causes of application-invariant.
const (
	CauseInvariantBroken    = "invariant-broken"
	CauseInvariantNeverHeld = "invariant-never-held"
)

// applicationInvariant checks that no output of application.invariant outlasts a full wait.
//
// Damage stays, and ordinary inputs can change its lines or add to them. Lines are therefore not compared:
// a breach lasts until the command prints nothing, and the faults during it are neither blamed nor cleared.
type applicationInvariant struct {
	run      *run
	read     appnote.InvariantRead // The latest run of the command.
	checks   int64                 // Number of checks that ended with an answer.
	heldAt   []int64               // When checks found that the invariant held.
	breaches []breach
	failure  string // Why the command failed in the first check that ended without an answer.
	lastAt   int64  // When the latest check ended; 0 if none has.
}

// breach is a series of checks that ended with output.
type breach struct {
	from, seenAt int64 // When the invariant last held, or 0, and when the first of the checks ended.
	provenAt     int64 // When the output had outlasted a full wait; 0 if it has not.
	waited       int64 // The length of that wait.
	output       appnote.InvariantRead
}

func (p *applicationInvariant) note(at int64, note appnote.Note) {
	switch n := note.(type) {
	case appnote.InvariantRead:
		p.read = n
	case appnote.InvariantAwaited:
		p.conclude(at, n)
	}
}

func (p *applicationInvariant) conclude(at int64, wait appnote.InvariantAwaited) {
	p.lastAt = at
	if p.read.Failure != "" {
		p.failure = cmp.Or(p.failure, p.read.Failure)
		return
	}
	p.checks++
	if p.read.Holds() {
		p.heldAt = append(p.heldAt, at)
		return
	}
	if last := len(p.breaches) - 1; last < 0 || p.breaches[last].from != p.lastHeld() {
		p.breaches = append(p.breaches, breach{from: p.lastHeld(), seenAt: at, output: p.read})
	}
	if b := &p.breaches[len(p.breaches)-1]; wait.InFull && b.provenAt == 0 {
		b.provenAt = at
		b.waited = wait.For
		b.output = p.read
	}
}

// isChecked reports whether the run has checked an invariant.
func (p *applicationInvariant) isChecked() bool { return p.lastAt > 0 }

// lastHeld returns when the invariant last held, or 0.
func (p *applicationInvariant) lastHeld() int64 {
	if len(p.heldAt) == 0 {
		return 0
	}
	return p.heldAt[len(p.heldAt)-1]
}

// heldBetween reports whether a check in a period found that the invariant held.
func (p *applicationInvariant) heldBetween(from, to int64) bool {
	i, _ := slices.BinarySearch(p.heldAt, from)
	return i < len(p.heldAt) && p.heldAt[i] < to
}

// isShown reports whether the run has the evidence for a class that its trials cannot give: no redelivery
// is due, and the invariant held after any listed faults.
func (p *applicationInvariant) isShown(a *application, class appnote.Class) bool {
	return a.finalAt > 0 && a.backlogOf(class) == 0 && (!a.trials.listed() || p.lastHeld() == p.lastAt)
}

func (p *applicationInvariant) result(a *application) Result {
	j := Result{Checked: p.checks, Exposure: map[string]int64{"invariant-checks": p.checks}}
	if !p.isChecked() {
		return p.run.effectsResult(a, j, "the run has not checked an invariant")
	}
	for _, b := range p.breaches {
		if b.provenAt > 0 {
			p.weigh(a, &j, b)
		}
	}
	for i, t := range a.trials.list {
		next := int64(math.MaxInt64)
		if i+1 < len(a.trials.list) {
			next = a.trials.list[i+1].began
		}
		if !p.heldBetween(t.struck, next) {
			j.leaveOpen(a.promises.blame(appnote.Invariant, []trial{t}))
		}
	}
	if why := p.lack(a); why != "" {
		j.Missing = append(j.Missing, why)
	}
	return p.run.effectsResult(a, j, "")
}

// lack returns a clause about the evidence that the whole run lacks, or "".
func (p *applicationInvariant) lack(a *application) string {
	last := len(p.breaches) - 1
	switch {
	case p.failure != "":
		return "application.invariant gave no answer: " + p.failure
	case last >= 0 && p.breaches[last].provenAt == 0 && p.breaches[last].from == p.lastHeld():
		return "application.invariant printed " + quoteOutput(p.breaches[last].output) + ", but the application had stopped working, so that may be unfinished work"
	case a.backlogOf("") > 0:
		return "the brokers still held " + phrase.Count(a.backlog, "message", "messages") + " for the application, which could break the invariant; make phases.drain longer than its message timeout"
	case a.backlog > 0 && a.promises.made(appnote.BadInput, appnote.Invariant):
		return "after the malformed inputs, the application left " + phrase.Count(a.backlog, "message", "messages") + " unfinished, which could break the invariant; " +
			"make it set a malformed input aside, or add " + appnote.MayBreakInvariant + " to application.promises.bad-input"
	}
	return ""
}

// gap returns a clause that says why the invariant is unknown after a class of faults.
func (p *applicationInvariant) gap(class appnote.Class) string {
	if slices.ContainsFunc(p.breaches, func(b breach) bool { return b.provenAt > 0 }) {
		return "the invariant was already broken before " + class.Noun() + "; leave out the faults that may break it with standard.skip"
	}
	return "the wait for the invariant after " + class.Noun() + " ended early, and a later fault may have repaired it"
}

// weigh records a breach that has outlasted a full wait.
func (p *applicationInvariant) weigh(a *application, j *Result, b breach) {
	v := finding.Violation{
		T: b.provenAt, Code: CauseInvariantBroken,
		Detail: fmt.Sprintf("after a wait of %s without faults or inputs, application.invariant still printed %s", phrase.Duration(b.waited), quoteOutput(b.output)),
	}
	suspects := p.suspects(a, b)
	blamed := a.promises.blame(appnote.Invariant, suspects)
	blamed.promised = blamed.promised || blamed.class == ""
	doubled := a.doubledBetween(b.from, b.seenAt)
	switch {
	case blamed.name != "":
		v.ID = blamed.input
		v.Trial = blamed.name
		v.Headline = blamed.what + " breaks the invariant"
		v.Detail += fmt.Sprintf("; it had printed nothing before %s, at %s", blamed.what, p.run.At(blamed.struck))
	case len(suspects) > 0:
		v.Headline = "the invariant is broken after the listed faults"
		v.Detail += listedClause(b, a.doubledBetween(b.from, b.provenAt))
	case b.from == 0:
		v.Code = CauseInvariantNeverHeld
		v.Headline = "the service or its invariant is wrong before any fault"
	case doubled != "":
		v.ID = doubled
		v.Headline = "sending input " + doubled + " twice breaks the invariant"
		v.Detail += "; it had printed nothing at " + p.run.At(b.from) + ", before a producer sent that input again, as after a timeout"
	default:
		v.Headline = "the invariant breaks while no fault is near"
		v.Detail += "; it had printed nothing at " + p.run.At(b.from)
	}
	firstLine, _, _ := strings.Cut(b.output.Sample, "\n")
	v.Headline += ": " + quoteLine(firstLine)
	p.run.weigh(a, j, blamed, v)
}

// listedClause says what else is known about a breach in a run with listed faults. doubled may be "".
func listedClause(b breach, doubled string) string {
	text := "; it had printed nothing before the first fault"
	if b.from == 0 {
		text = "; it had also printed something before the first fault, while inputs were under way"
	}
	if doubled != "" {
		text += "; the cause may also be that " + doubled + " was sent twice"
	}
	return text + "; faults: standard would name the cause"
}

// suspects returns the faults that could have begun a breach, the likeliest first.
func (p *applicationInvariant) suspects(a *application, b breach) (list []trial) {
	if a.trials.listed() {
		if a.doubledBetween(b.from, b.provenAt) != "" { // No check comes between the faults and that input.
			list = []trial{{}}
		}
		return append(list, a.trials.others...)
	}
	if b.from == 0 {
		return nil
	}
	list = a.redeliveredBetween(b.from, b.seenAt)
	for _, t := range slices.Backward(a.trials.list) {
		if b.from < t.struck && t.struck < b.seenAt {
			list = append(list, t)
		}
	}
	return list
}

// redeliveredBetween returns the trials before a period whose finished input was taken up again in it. A trial
// cannot wait for that if Pestle does not see the queue. A service that also rereads the newest input
// before the period only scans its records.
func (a *application) redeliveredBetween(from, to int64) (list []trial) {
	isTakenUpAgain := func(in *input) bool {
		isWithin := func(at int64) bool { return from < at && at < to }
		return in != nil && 0 < in.firstAt && in.firstAt < from && slices.ContainsFunc(in.touches, isWithin)
	}
	later := slices.IndexFunc(a.inputs, func(in *input) bool { return in.sentAt > from })
	if later > 0 && isTakenUpAgain(a.inputs[later-1]) {
		return nil
	}
	for _, t := range a.trials.list {
		if t.struck < from && isTakenUpAgain(a.byID[t.input]) {
			list = append(list, t)
		}
	}
	return list
}

// doubledBetween returns an input that its producer sent twice on purpose in a period, or "".
func (a *application) doubledBetween(from, to int64) string {
	for _, in := range a.inputs {
		if in.doubled && from < in.sentAt && in.sentAt < to {
			return in.id
		}
	}
	return ""
}

// quoteOutput returns a noun phrase with the number of lines of an output, and the first ones.
func quoteOutput(read appnote.InvariantRead) string {
	var quoted []string
	for line := range strings.SplitSeq(read.Sample, "\n") {
		quoted = append(quoted, quoteLine(line))
	}
	if read.Lines > len(quoted) {
		quoted = append(quoted, "…")
	}
	return phrase.Count(read.Lines, "line", "lines") + ": " + strings.Join(quoted, ", ")
}

// quoteLine quotes a line of output, with a space in place of each tab between columns.
func quoteLine(line string) string { return strconv.Quote(strings.ReplaceAll(line, "\t", " ")) }

func declareApplicationInvariant() Property {
	return Property{
		Slug: ApplicationInvariant, ByClass: true,
		Statement:  "the command application.invariant prints nothing once the application has had its time",
		Needs:      "a run of the command that prints nothing after each standard fault, and at the end",
		Exemptions: "output that ends within the wait for a missing effect; application.promises can let a class of faults break the invariant; while it is broken, no further fault is blamed",
		Headline:   "The application's invariant is broken",
		Causes: []Cause{
			{CauseInvariantBroken, "6a47cda3", "invariant broken"},
			{CauseInvariantNeverHeld, "04f9ca8e", "invariant broken before any fault"},
		},
		Counters: []Counter{
			{"invariant-checks", "checks of the invariant", "check of the invariant"},
		},
		result: func(a *application) Result { return a.invariant.result(a) },
	}
}
