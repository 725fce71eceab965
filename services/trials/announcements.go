package trials

import (
	"strconv"

	"pestle/internal/appnote"
	"pestle/services/internal/inputs"
)

// This file says what a long wait is waiting for.

// announcedAfter is the run's time after which a wait is worth a mention.
const announcedAfter = 60 * second

// Wait describes a long wait in progress. Times are in ns of the run's time.
type Wait struct {
	Kind   appnote.Wait
	For    string // a noun phrase, such as "the effect of producer-1-42"
	Began  int64  // tells one wait from the next
	Lasted int64
	Limit  int64 // the length at which the wait ends, unless the service is still working
}

// announcement is a wait with the function that says what it is for.
type announcement struct {
	wait *longWait
	what func() string
}

// Wait returns the long wait in progress once it has lasted a minute, and otherwise the zero Wait. r may be nil.
func (r *runner) Wait() Wait {
	if r == nil || r.announced.wait == nil {
		return Wait{}
	}
	w := r.announced.wait
	lasted := r.world.Now() - w.began
	if lasted < announcedAfter {
		return Wait{}
	}
	limit := w.usual
	if r.plan.Standard != nil {
		limit = r.expectedLength(w.usual, w.long)
	}
	return Wait{Kind: w.kind, For: r.announced.what(), Began: w.began, Lasted: lasted, Limit: limit}
}

// announcing returns the task that runs t as a part of the wait, which is for what a noun phrase names.
func (w *longWait) announcing(what string, t task) task {
	return w.announcingAs(func() string { return what }, t)
}

// announcingAs is announcing for a wait whose object can change.
func (w *longWait) announcingAs(what func() string, t task) task {
	begin := do(func() { w.announced = announcement{w, what} })
	return inOrder(begin, t, do(w.endAnnouncement))
}

// endAnnouncement is also called at the end of each quiet wait, which may abandon its task.
func (b *bench) endAnnouncement() { b.announced = announcement{} }

// describeAwaited returns a noun phrase for the effects of some inputs. A wait without any is for a repeat.
func describeAwaited(list []*inputs.Input) string {
	switch len(list) {
	case 0:
		return "a late repeat"
	case 1:
		return "the effect of " + list[0].ID
	}
	return "the effects of " + list[0].ID + " and " + strconv.Itoa(len(list)-1) + " more"
}
