// Package values is the workload of keys that are overwritten and deleted. It writes to a
// systems.ValueStore during a run, and reads each replica at the end. It only records what
// happened; the property last-value judges it.
//
//	w := values.Workload{Values: plan.Workload.Values, System: store, Store: "orders-values", Members: members, Note: note}
//	err := w.Create(ctx)
//	w.Write(ctx) // until ctx is done
//	w.ReadBack(otherCtx, time.Minute) // after the faults
package values

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
)

const (
	writers      = 8 // each has its own keys, and one write in progress
	writeTimeout = 2 * time.Second
	retryPause   = 500 * time.Millisecond

	// writesPerKey is the average number of writes after which a key is left alone. If keys were
	// written until the end, later writes would repair whatever a fault had broken.
	writesPerKey = 5

	// repeats is how often a value repeats its label, to give it a realistic size.
	repeats = 32
)

// Workload writes and reads one store.
type Workload struct {
	scenarios.Values
	Seed    uint64
	System  systems.ValueStore
	Store   string
	Members func() []systems.Node // returns the cluster's current members
	Note    func(history.Event)   // records a note; must be safe for concurrent use
}

// key is a writer's knowledge of one key.
type key struct {
	name           string
	writes         int
	last, previous int64 // positions of the two latest acknowledged writes; 0 if there is none
}

// Create creates the store. It retries until ctx is done.
func (w Workload) Create(ctx context.Context) error {
	return w.retry(ctx, func(n systems.Node) error { return w.System.CreateStore(ctx, n, w.Store) })
}

// Write writes keys until ctx is done.
func (w Workload) Write(ctx context.Context) {
	var all sync.WaitGroup
	n := min(writers, w.Keys)
	for i := range n {
		all.Go(func() {
			if wait.Sleep(ctx, time.Duration(int64(i)*w.Interval)) {
				w.runWriter(ctx, i+1, make([]key, (w.Keys+i)/n), time.Duration(int64(n)*w.Interval))
			}
		})
	}
	all.Wait()
}

func (w Workload) runWriter(ctx context.Context, writer int, keys []key, every time.Duration) {
	draw := random.New(w.Seed, "values", strconv.Itoa(writer))
	for named := 0; ctx.Err() == nil; {
		began, k := time.Now(), &keys[draw.Below(int64(len(keys)))]
		if k.name == "" {
			named++
			k.name = fmt.Sprintf("key-%d-%d", writer, named)
		}
		w.writeKey(ctx, k, draw)
		if draw.Below(writesPerKey) == 0 {
			*k = key{}
		}
		wait.Sleep(ctx, every-time.Since(began))
	}
}

// writeKey makes one write, and records it and its outcome.
func (w Workload) writeKey(ctx context.Context, k *key, draw *random.Stream) {
	k.writes++
	write, sent := systems.ValueWrite{Key: k.name}, history.Event{What: history.NoteKeyDelete, ID: k.name, Try: k.writes}
	if k.writes == 1 || !draw.Permille(w.DeletePermille) {
		sent.What, sent.Text = history.NoteKeyPut, fmt.Sprintf("%s#%d", k.name, k.writes)
		write.Value = valueOf(sent.Text)
	}
	// A quarter of the writes have a condition that should hold, and a quarter an outdated one.
	if at := []int64{0, 0, k.last, k.previous}[draw.Below(4)]; at > 0 && w.System.WritesConditionally() {
		write.IfAt, sent.Pos = at, strconv.FormatInt(at, 10)
	}
	members := w.Members()
	w.Note(sent)
	position, err := w.send(context.WithoutCancel(ctx), members[draw.Below(int64(len(members)))], write)
	outcome := history.Event{ID: k.name, Try: k.writes}
	switch {
	case err == nil:
		outcome.What, outcome.Pos = history.NoteKeyAcked, strconv.FormatInt(position, 10)
		k.last, k.previous = position, k.last
	case errors.Is(err, systems.ErrRefused):
		outcome.What, outcome.Text = history.NoteKeyRefused, err.Error()
	default:
		outcome.What, outcome.Text = history.NoteKeyUnknown, err.Error()
	}
	w.Note(outcome)
}

func (w Workload) send(ctx context.Context, n systems.Node, write systems.ValueWrite) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return w.System.WriteValue(ctx, n, w.Store, write)
}

// valueOf returns the value for which a label stands in the history.
func valueOf(label string) []byte { return bytes.Repeat([]byte(label+" "), repeats) }

// labelOf is the inverse of valueOf. It returns "" for a deletion, and describes any other value
// as damaged.
func labelOf(value []byte) string {
	label, _, _ := bytes.Cut(value, []byte(" "))
	if len(value) > 0 && (len(label) == 0 || !bytes.Equal(value, valueOf(string(label)))) {
		return fmt.Sprintf("%d damaged bytes that begin with %.20q", len(value), value)
	}
	return string(label)
}

// retry calls try with each member in turn until it succeeds or ctx is done. It returns the last
// error that the end of ctx did not cause.
func (w Workload) retry(ctx context.Context, try func(systems.Node) error) (last error) {
	for turn := 0; ; turn++ {
		members := w.Members()
		err := try(members[turn%len(members)])
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		if !wait.Sleep(ctx, retryPause) {
			return last
		}
	}
}
