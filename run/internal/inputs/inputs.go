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
	EffectAt  int64    // when its first effect was found; 0 until then
	Handlers  []string // the instances that have taken it up
	Effects   int
	Accepted  bool
	Dead      bool // it has been read back from a place that keeps failed work
	MayBeDead bool // it seems to be in such a place, which cannot be read
	GivenUp   bool // it has had its full wait in vain
}

// Undone reports whether the input has neither had an effect nor been set aside.
func (in *Input) Undone() bool { return in.Effects == 0 && !in.Dead }

// Record holds all inputs of a run. The zero value is not usable; call New.
type Record struct {
	Sent           int   // the number of inputs
	Done           int   // the number of inputs with an effect
	NewestDone     int   // the highest number of an input with an effect
	NewestAccepted int   // the highest number of an accepted input
	ActiveAt       int64 // when an input was last sent, or had its first effect
	EffectAt       int64 // when an input last had its first effect

	byID    map[string]*Input
	sentBy  map[string]int
	early   map[string]int // the effects that were seen before the line with their input's send
	latest  *Input
	missing []*Input
}

// New returns an empty Record.
func New() *Record {
	return &Record{byID: map[string]*Input{}, sentBy: map[string]int{}, early: map[string]int{}}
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
	switch {
	case in == nil && e.Ev == history.Attempt:
		r.add(now, e.Src, e.ID)
	case in == nil && e.What == history.NoteEffect:
		r.early[e.ID]++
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
	r.latest = &Input{ID: id, Number: r.Sent, SentAt: now, Effects: r.early[id]}
	r.byID[id] = r.latest
	if r.latest.Effects > 0 {
		r.finish(now, r.latest)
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
		in.Effects++
		if in.Effects == 1 {
			r.finish(now, in)
		}
	}
}

// finish records the first effect of an input.
func (r *Record) finish(now int64, in *Input) {
	in.EffectAt = now
	r.EffectAt = now
	r.ActiveAt = now
	r.NewestDone = max(r.NewestDone, in.Number)
	r.Done++
	if i := slices.Index(r.missing, in); i >= 0 {
		r.missing = slices.Delete(r.missing, i, i+1)
	}
}
