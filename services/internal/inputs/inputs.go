// Package inputs keeps the one record of a run's inputs: which were sent and accepted, who handled
// them, and whose effect is still awaited. It learns that from the history.
//
//det:ring0
package inputs

import (
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
)

// Input is what is known about one input. Times are in ns.
type Input struct {
	ID        string
	Number    int // its position among the first sends, from 1
	SentAt    int64
	HandledAt int64    // when an instance last took it up
	EffectAt  int64    // when it first had all its effects; 0 until then
	Handlers  []string // the instances that have taken it up
	Effects   int      // 0 until it has had all its effects, then 1, and one more for each later one
	Accepted  bool
	Dead      bool // it has been read back from a place that keeps failed work
	MayBeDead bool // it seems to be in such a place, which cannot be read
	GivenUp   bool // it has had its full wait in vain
}

// Undone reports whether the input has neither had all its effects nor been set aside.
func (in *Input) Undone() bool { return in.Effects == 0 && !in.Dead }

// Record holds all inputs of a run. If the service has several effects, an input counts as having an effect
// only once it has had each of them. The zero value is not usable; call New.
type Record struct {
	Sent           int   // the number of inputs
	Done           int   // the number of inputs with an effect
	NewestDone     int   // the highest number of an input with an effect
	NewestAccepted int   // the highest number of an accepted input
	ActiveAt       int64 // when an input was last sent, or had its first effect
	EffectAt       int64 // when an input last had its first effect

	byID    map[string]*Input
	sentBy  map[string]int
	names   []string            // of the effects that each input must have
	unseen  []string            // those of the names that no effect has had
	lacking map[string][]string // by the id of an input with some of its effects, the names of the others
	early   map[string][]string // by id, the names of the effects that were seen before the line with their input's send
	latest  *Input
	missing []*Input
}

// New returns an empty Record for a service whose effects have the given names. Without any, it has one
// effect with the name "".
func New(effects ...string) *Record {
	if len(effects) == 0 {
		effects = []string{""}
	}
	return &Record{
		byID: map[string]*Input{}, sentBy: map[string]int{},
		names: effects, unseen: effects, lacking: map[string][]string{}, early: map[string][]string{},
	}
}

// Unseen returns the names of the effects that have not been found for any input.
func (r *Record) Unseen() []string { return slices.Clone(r.unseen) }

// HasSomeEffects reports whether the input with an id has had one of its effects, but not all.
func (r *Record) HasSomeEffects(id string) bool { return r.lacking[id] != nil }

// Effects returns the names of the effects that each input must have.
func (r *Record) Effects() []string { return slices.Clone(r.names) }

// Lacks returns the names of the effects that an input has not had yet.
func (r *Record) Lacks(in *Input) []string {
	switch {
	case in.Effects > 0:
		return nil
	case r.HasSomeEffects(in.ID):
		return slices.Clone(r.lacking[in.ID])
	}
	return r.Effects()
}

// Get returns the input with an id, or nil.
func (r *Record) Get(id string) *Input { return r.byID[id] }

// Unfinished returns the input with an id if it has had no effect, and otherwise nil.
func (r *Record) Unfinished(id string) *Input {
	if in := r.byID[id]; in != nil && in.Effects == 0 {
		return in
	}
	return nil
}

// Latest returns the newest input, or nil.
func (r *Record) Latest() *Input { return r.latest }

// SentBy returns the number of a producer's inputs.
func (r *Record) SentBy(producer string) int { return r.sentBy[producer] }

// Missing returns the accepted inputs without an effect, in the order of their acceptance.
func (r *Record) Missing() []*Input { return slices.Clone(r.missing) }

// Awaited returns those of the missing inputs whose effect may still come.
func (r *Record) Awaited() []*Input {
	return slices.DeleteFunc(r.Missing(), func(in *Input) bool { return in.Dead || in.GivenUp })
}

// Observe takes in a line of the history.
func (r *Record) Observe(now int64, e *history.Event) {
	in := r.byID[e.ID]
	effect, isEffect := e.AppNote().(appnote.Effect)
	if isEffect {
		r.unseen = without(r.unseen, effect.Name)
	}
	switch {
	case in == nil && e.Ev == history.Attempt:
		r.add(now, e.Src, e.ID)
	case in == nil && isEffect:
		r.early[e.ID] = append(r.early[e.ID], effect.Name)
	case in == nil:
	case e.Ev == history.Ack && !in.Accepted:
		r.accept(in)
	default:
		r.observeNote(now, in, e.AppNote())
	}
}

func (r *Record) add(now int64, producer, id string) {
	r.Sent++
	r.sentBy[producer]++
	r.ActiveAt = now
	r.latest = &Input{ID: id, Number: r.Sent, SentAt: now}
	r.byID[id] = r.latest
	for _, name := range r.early[id] {
		r.addEffect(now, r.latest, name)
	}
}

func (r *Record) accept(in *Input) {
	in.Accepted = true
	r.NewestAccepted = max(r.NewestAccepted, in.Number)
	if in.Effects == 0 {
		r.missing = append(r.missing, in)
	}
}

func (r *Record) observeNote(now int64, in *Input, note appnote.Note) {
	switch n := note.(type) {
	case appnote.Handled:
		in.HandledAt = now
		if !slices.Contains(in.Handlers, n.Instance) {
			in.Handlers = append(in.Handlers, n.Instance)
		}
	case appnote.DeadLetter:
		in.Dead = !n.Left
	case appnote.Located:
		in.MayBeDead = in.MayBeDead || n.As == appnote.Unread
	case appnote.Undecided:
		in.GivenUp = false
	case appnote.Effect:
		r.addEffect(now, in, n.Name)
	}
}

// addEffect records an effect with a name.
func (r *Record) addEffect(now int64, in *Input, name string) {
	if in.Effects > 0 {
		in.Effects++
		return
	}
	lacking, hasSome := r.lacking[in.ID]
	if !hasSome {
		lacking = r.names
	}
	r.lacking[in.ID] = without(lacking, name)
	if len(r.lacking[in.ID]) == 0 {
		delete(r.lacking, in.ID)
		r.finish(now, in)
	}
}

func without(names []string, name string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(each string) bool { return each == name })
}

// finish records that an input has had all its effects.
func (r *Record) finish(now int64, in *Input) {
	in.Effects = 1
	in.EffectAt = now
	r.EffectAt = now
	r.ActiveAt = now
	r.NewestDone = max(r.NewestDone, in.Number)
	r.Done++
	if i := slices.Index(r.missing, in); i >= 0 {
		r.missing = slices.Delete(r.missing, i, i+1)
	}
}
