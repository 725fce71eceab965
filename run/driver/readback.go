package driver

import (
	"context"
	"time"

	"pestle/history"
	"pestle/systems"
)

// readBackWithin is how long it may take to read a topic to its end, in all of so many tries.
const readBackWithin, readBackTries = time.Minute, 3

// readBack notes what the target holds of the topic, if it keeps what was finished, or
// that it could not be read. The run stands still meanwhile: nobody sends any more.
func (l *live) readBack() {
	keeper, keeps := l.system.(systems.Keeper)
	if !keeps {
		return
	}
	ctx, cancel := context.WithTimeout(l.ctx, readBackWithin)
	defer cancel()
	note := func(e history.Event) {
		e.Ev, e.Topic = history.Note, l.Plan.Workload.Topic
		l.check(l.diary.note(e))
	}
	seen := map[[2]string]bool{} // a later try begins at the beginning
	for try := 1; ; try++ {
		err := keeper.Kept(ctx, l.members(""), l.Plan.Workload.Topic, func(id, position string) {
			if key := [2]string{id, position}; !seen[key] {
				seen[key] = true
				note(history.Event{What: history.NoteKept, ID: id, Pos: position})
			}
		})
		switch {
		case err == nil:
			note(history.Event{What: history.NoteReadBack})
			return
		case try == readBackTries || ctx.Err() != nil:
			note(history.Event{What: history.NoteUnreadable, Text: err.Error()})
			return
		}
		time.Sleep(time.Second) // a lead may be moving
	}
}
