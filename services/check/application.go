package check

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/phrase"
)

// application is what the history says about an application under test: its promises, its
// inputs and their effects. The properties about an application share it.
//
// An effect may be repeated or disappear until the run ends, so each input is kept until then.
type application struct {
	declared bool
	kinds    []*effectKind // The effects that each input must have.
	keys     uint64        // Number of keys; 0 if order is not promised.
	promises promises

	byID    map[string]*input
	inputs  []*input // In the order of their first sends.
	refusal string   // Why a send was last refused, or had no outcome.
	newest  *input   // The input that was acked last.

	effects      int64 // Number of effects, apart from those of an input that still lacked another.
	started      int64 // When the first instance was started.
	startup      int64 // Time from then to the first effect.
	restarted    int64 // When an instance was last restarted; 0 if none was.
	lastEffectAt int64 // When the latest of those was found.
	lastNewAt    int64 // When an input last had its first effect.
	trials       trialLog

	traced bool // The tracer has seen an instance handle an input.
	blind  bool // The tracer misses some of that.

	repeatsHidden string // Why the listing cannot show a repeat, or "".

	waitedInRealTime bool // A wait with a deadline could not skip time.

	finalAt        int64  // When the effects were read for the last time; 0 if they were not.
	backlog        int    // Messages that the brokers still held at that time.
	listed         int    // Those of them that application.pending listed.
	noBacklog      bool   // The brokers could not say how many messages they held.
	steady         int64  // For how long the effects and the backlog had not changed by then; 0 if that is unknown.
	earlierBacklog *int   // The backlog before the malformed inputs; nil if it is unknown.
	unreadable     string // Why the effects could not be read at the end.

	lost     noLostEffects
	repeated noRepeatedEffects
	phantoms noPhantomEffects
	order    effectOrder
	progress applicationProgress

	invariant applicationInvariant
}

// input is one message of the workload, as an input of the application.
type input struct {
	id              string
	counter         uint64
	sentAt, ackedAt int64         // ackedAt is 0 if no send was acked.
	firstAt         int64         // When it first had all its effects; 0 if it never had.
	effects         []effectTally // One for each of the application's kinds.
	handler         string        // The instance that first read it or named it in its log, if any did.
	handledAt       int64
	touches         []int64  // When instances were seen with it.
	kept            *keeping // Where it is if it has no effect; nil if that is unknown.
	closure         closure
	deadAt          int64 // Since when it has been seen among failed work; 0 if it has not.
	copies          int32 // Sends that were neither refused nor acked as duplicates.
	delivered       bool  // One of Pestle's own consumers received it.
	doubled         bool  // Its producer sent it twice on purpose.
}

// keeping is the evidence of where an input is.
type keeping struct {
	as     appnote.Keeping
	clause string // Such as: it is in the list "jobs" of Redis.
	listed bool   // The evidence is application.pending.
}

// observe passes an event to the properties about effects.
func (a *application) observe(r *run, e *history.Event) error {
	note := e.AppNote()
	if declared, ok := note.(appnote.Declared); ok {
		return a.declare(declared)
	}
	if !a.declared {
		if _, ok := note.(appnote.Effect); ok {
			return fmt.Errorf("an effect must follow the note %q", history.NoteApplication)
		}
		return nil
	}
	if err := a.observeEffects(e, note); err != nil {
		return err
	}
	in := a.byID[e.ID]
	if e.Ev == history.Ack && e.What == history.AckDuplicate && in != nil && in.copies > 1 && !r.cfg.HiddenRetries {
		in.copies--
	}
	switch {
	case e.Ev == history.Note:
		a.note(r, e, note)
		a.lost.noteClosing(a, e.T, note)
		a.trials.note(e.T, note)
		a.progress.note(a, e.T, note)
		a.progress.noteAttempts(a, e.T, note)
		a.invariant.note(e.T, note)
	case e.Ev == history.Phase && e.What == history.PhaseHeal:
		a.trials.end(e.T)
	case e.Ev == history.Fault:
		a.trials.fault(e)
		if role, _ := faults.RoleOf(e.Target); role == faults.Application {
			a.progress.closeWindow()
		}
	case e.Ev == history.Attempt:
		if in == nil {
			in = &input{id: e.ID, counter: r.Counter(e.ID), sentAt: e.T, effects: a.newTallies()}
			a.byID[e.ID], a.inputs = in, append(a.inputs, in)
		}
		in.copies++
	case in == nil:
	case e.Ev == history.Fail:
		in.copies--
		a.refusal = e.Text
	case e.Ev == history.Unknown:
		a.refusal = e.Text
		in.doubled = in.doubled || e.What == history.CauseNotWaitedFor
	case e.Ev == history.Consume:
		in.delivered = true
		a.progress.check.delivered(in, e.T)
	case e.Ev == history.Ack && in.ackedAt == 0:
		in.ackedAt, a.newest = e.T, in
		a.progress.acked(in)
	}
	return nil
}

func (a *application) declare(n appnote.Declared) error {
	if err := checkGuarantee(n.Guarantee); err != nil {
		return err
	}
	a.declared = true
	a.promises.declare(n)
	a.progress.workedAt = map[string]int64{}
	a.kinds = []*effectKind{{guarantee: n.Guarantee, output: n.OutputTopic}}
	a.keys = uint64(n.OrderedKeys)
	a.byID, a.order.latest = map[string]*input{}, map[effectLane]*input{}
	return nil
}

// note takes in a note, and the line that stores it.
func (a *application) note(r *run, e *history.Event, note appnote.Note) {
	switch n := note.(type) {
	case appnote.Started:
		a.started = cmp.Or(a.started, e.T)
		if n.Life > 1 {
			a.restarted = e.T
		}
	case appnote.Logged:
		a.handled(e.T, n.Instance, n.Input)
	case appnote.Handled:
		a.traced = true
		a.handled(e.T, n.Instance, n.Input)
	case appnote.Untraced:
		a.blind = true
	case appnote.Step:
		a.blind = a.blind || n.ByPosition
	case appnote.Promised:
		a.promises.state(n)
	case appnote.SetAside:
		clause := fmt.Sprintf("%s wrote the word %.40q to %s after it had last read the input", n.Instance, n.Sample, n.Where)
		a.keep(n.Input, keeping{as: appnote.Failed, clause: clause})
	case appnote.Caveat:
		if n.Kind == appnote.RepeatsHidden {
			a.repeatsHidden = n.Text
		}
	case appnote.Backlog:
		a.earlierBacklog = &n.Messages
	case appnote.Located:
		a.keep(n.Input, located(n))
	case appnote.Clock:
		r.SetCoarseJumps(n.Skipped > 0 && n.Stopped == "" && !a.waitedInRealTime)
	case appnote.WaitCut:
		if n.Wait == appnote.RecoveryWait || n.Wait == appnote.DrainWait {
			a.waitedInRealTime = true
			r.SetCoarseJumps(false)
		}
	case appnote.Starved:
		r.Starved(e.T-min(n.For, e.T), e.T)
	case appnote.EffectsRead:
		a.progress.read(a, e.T-n.Took)
	case appnote.EffectsFinal:
		a.finalAt = e.T
		a.backlog = n.Backlog
		a.listed = n.Listed
		a.noBacklog = n.BacklogUnknown
		a.steady = n.SteadyFor
	case appnote.EffectsUnknown:
		a.unreadable = n.Why
	}
}

// handled records that an instance is seen with an input.
func (a *application) handled(at int64, instance, id string) {
	in := a.byID[id]
	if in == nil {
		return
	}
	in.touches = append(in.touches, at)
	if in.handler == "" {
		in.handler = instance
		in.handledAt = at
	}
}

func located(n appnote.Located) keeping {
	if n.As == appnote.Recorded {
		return keeping{as: n.As, clause: "only a record of it remains, in " + n.Where}
	}
	if n.As == appnote.Unread {
		return keeping{as: n.As, clause: "it may be in " + n.Where + ", which Pestle cannot read"}
	}
	return keeping{as: n.As, clause: "it is in " + n.Where, listed: n.Where == appnote.PendingList}
}

// keep records where an input is. A queue counts for more than a list of failed jobs, which may name the
// input because of an earlier try, and that list for more than a record.
func (a *application) keep(id string, k keeping) {
	weights := []appnote.Keeping{appnote.Recorded, appnote.Unread, appnote.Failed, appnote.Queued}
	in := a.byID[id]
	if in != nil && slices.Index(weights, k.as) >= slices.Index(weights, in.keptAs()) {
		in.kept = &k
	}
}

// seenAt returns when an instance was last seen with an acked input, or else when it was acked.
func (in *input) seenAt() int64 {
	if len(in.touches) == 0 {
		return in.ackedAt
	}
	return max(in.ackedAt, in.touches[len(in.touches)-1])
}

// keptAs returns how a queue or store keeps the input, or "" if that is unknown.
func (in *input) keptAs() appnote.Keeping {
	if in.kept == nil {
		return ""
	}
	return in.kept.as
}

// backlogOf returns how many of the messages that the brokers held at the end may be of a class's inputs.
// A malformed input may stay there, and keep the later ones waiting.
func (a *application) backlogOf(class appnote.Class) int {
	if a.earlierBacklog != nil && class != appnote.BadInput {
		return min(a.backlog, *a.earlierBacklog)
	}
	return a.backlog
}

// looksStopped reports whether the application's newest inputs have no effect, which a single
// lost input does not explain.
func (a *application) looksStopped() bool {
	const several = 3
	waiting := 0
	for _, in := range slices.Backward(a.inputs) {
		if in.firstAt > 0 {
			break
		} else if in.ackedAt > 0 {
			waiting++
		}
	}
	return a.effects > 0 && (waiting >= several || waiting > 0 && a.backlog > 0)
}

// withoutEffectSoFar returns a clause, with its comma, about the acked inputs that a later one has
// overtaken. It returns "" if there are none.
func (a *application) withoutEffectSoFar() string {
	var waiting, overtaken []*input
	for _, in := range a.inputs {
		switch {
		case in.hasEffects():
			overtaken = waiting
		case in.ackedAt > 0:
			waiting = append(waiting, in)
		}
	}
	if len(overtaken) == 0 {
		return ""
	}
	return ", when " + phrase.Count(len(overtaken), "acked input", "acked inputs") + " had no effect although later ones had, such as " + overtaken[0].id
}

// effectsResult completes the result of a property about effects. unpromised is the reason why
// the application does not promise the property, or "".
func (r *run) effectsResult(a *application, j Result, unpromised string) Result {
	switch {
	case !a.declared: // The checker gives the reason.
	case unpromised != "":
		j.Uncheckable = unpromised
	case a.unreadable != "":
		j.Missing = []string{"the effects could not be read: " + a.unreadable}
	case a.effects == 0:
		j.Missing = []string{a.whyNoEffect()}
	case a.finalAt == 0:
		j.Missing = []string{"the run ended before the effects were read for the last time" + a.withoutEffectSoFar()}
	case !r.State().Faulted && len(a.trials.list) == 0:
		j.Missing = append(j.Missing, "no fault took effect")
	}
	return j
}
