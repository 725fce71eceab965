package values

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/systems"
)

// markerKey is written after all other keys. A replica that has it has applied every
// acknowledged write, so lag cannot be mistaken for loss.
const markerKey = "end"

var errBehind = errors.New("it lacks the final marker")

// ReadBack records what each replica holds. Call it after Write has returned. The store gets the
// given time to take a final marker, and then the replicas get as long to apply it.
func (w Workload) ReadBack(ctx context.Context, patience time.Duration) {
	if err := w.writeMarker(ctx, patience); err != nil {
		w.Note(runnote.Line[history.Event](runnote.KeysStuck{Waited: int64(patience), Why: err.Error()}))
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var replicas []systems.Node
	err := w.retry(ctx, func(systems.Node) (err error) {
		replicas, err = w.System.StoreReplicas(ctx, w.Members(), w.Store)
		return err
	})
	if err != nil {
		w.Note(history.Event{What: history.NoteKeysUnreadable, Text: err.Error()})
		return
	}
	var all sync.WaitGroup
	for _, n := range replicas {
		all.Go(func() { w.readReplica(ctx, n, patience) })
	}
	all.Wait()
}

func (w Workload) writeMarker(ctx context.Context, patience time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return w.retry(ctx, func(n systems.Node) error {
		_, err := w.send(ctx, n, systems.ValueWrite{Key: markerKey, Value: valueOf(markerKey)})
		return err
	})
}

func (w Workload) readReplica(ctx context.Context, n systems.Node, patience time.Duration) {
	var found map[string]systems.StoredValue
	err := w.retry(ctx, func(systems.Node) (err error) {
		if found, err = w.System.ReadValues(ctx, n, w.Store); err == nil && found[markerKey].Value == nil {
			var newest int64
			for _, v := range found {
				newest = max(newest, v.Position)
			}
			err = fmt.Errorf("%w, and ends at position %d", errBehind, newest)
		}
		return err
	})
	switch {
	case errors.Is(err, errBehind):
		w.Note(runnote.Line[history.Event](runnote.KeysStuck{Replica: n.Name, Waited: int64(patience), Why: err.Error()}))
	case err != nil:
		w.Note(history.Event{What: history.NoteKeysUnreadable, Target: n.Name, Text: err.Error()})
	default:
		for _, name := range slices.Sorted(maps.Keys(found)) {
			if v := found[name]; name != markerKey {
				w.Note(history.Event{What: history.NoteKeyFound, Target: n.Name, ID: name, Pos: strconv.FormatInt(v.Position, 10), Text: labelOf(v.Value)})
			}
		}
		w.Note(history.Event{What: history.NoteKeysRead, Target: n.Name, Pos: strconv.FormatInt(found[markerKey].Position, 10)})
	}
}
