package antithesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/run/client"
)

// maxSentinelSenders limits how many producers send their end-of-run marker message
// concurrently.
const maxSentinelSenders = 8

// drainer runs the final phase of a test: with faults stopped, every producer sends a last
// message, and the consumers empty the channels.
type drainer struct {
	*commandEnv
	notes   *stream.Writer             // history file for harness events, such as process exits
	lastIDs map[string]string          // id of each producer's last message; "" if none was acknowledged yet
	seen    map[string]map[string]bool // for each channel, the ids of last messages that it has delivered
	follow  []*stream.Tail             // history streams of the running consumers
}

// drain runs the final phase of the test and reports whether all messages were consumed
// within Settings.Drain.
func (g *commandEnv) drain(ctx context.Context) (done bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, g.Drain)
	defer cancel()
	d := &drainer{commandEnv: g, lastIDs: map[string]string{}, seen: map[string]map[string]bool{}}
	if d.notes, err = g.newHarnessHistory(); err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, d.notes.Close()) }()
	if err := d.loadLastMessages(); err != nil {
		return false, err
	}
	if _, err := d.notes.Append(history.Event{Ev: history.Phase, What: history.PhaseDrain}); err != nil {
		return false, err
	}
	left, err := d.whileConsuming(ctx)
	if err != nil {
		return false, err
	}
	_, err = d.notes.Append(history.Event{Ev: history.Phase, What: history.PhaseVerify})
	return len(left) == 0, err
}

// recordKills completes the histories of killed clients, and records their exits.
func (g *commandEnv) recordKills(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, g.Drain)
	defer cancel()
	dead, err := g.reconcile(ctx)
	if err != nil || len(dead) == 0 {
		return err
	}
	notes, err := g.newHarnessHistory()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, notes.Close()) }()
	for _, e := range dead {
		if _, err := notes.Append(e); err != nil {
			return err
		}
	}
	return nil
}

// reconcile restores the history lines that killed producers and consumers failed to write,
// using their state files. It returns an exit event for each killed client, in time order.
// No client may still be running; Antithesis stops them before the final command.
func (g *commandEnv) reconcile(ctx context.Context) (dead []history.Event, err error) {
	names, err := g.names()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		a, err := g.take(name)
		for errors.Is(err, errLocked) && ctx.Err() == nil {
			wait.Sleep(ctx, pollEvery)
			a, err = g.take(name)
		}
		if err != nil {
			return nil, fmt.Errorf("%w; stop all parallel_driver commands first", err)
		}
		err = client.Reconcile(a.plan, g.State, name)
		a.release()
		if err != nil {
			return nil, err
		}
		killed, err := g.killed(name)
		if err != nil {
			return nil, err
		}
		dead = append(dead, killed...)
	}
	slices.SortFunc(dead, func(a, b history.Event) int { return int(min(max(a.T-b.T, -1), 1)) })
	return dead, nil
}

// killed returns an exit event if the client's history shows no graceful stop. The event is
// dated 1 ns after the client's last line, so it precedes every consequence of the kill.
func (g *commandEnv) killed(name string) ([]history.Event, error) {
	events, err := stream.ReadFile(g.history(name))
	if err != nil {
		return nil, err
	}
	alive := false
	for _, e := range events {
		if e.Ev == history.Note {
			alive = e.What == history.NoteStarted || alive && e.What != history.NoteStopped
		}
	}
	if !alive {
		return nil, nil
	}
	last := events[len(events)-1]
	return []history.Event{{T: last.T + 1, Ev: history.Note, What: history.NoteExited, Target: name, Text: "killed before it could stop gracefully"}}, nil
}

func harnessName(n int) string { return fmt.Sprintf("composer-%d", n) }

// newHarnessHistory creates a new history file for harness events. Backdated events need their
// own file, because timestamps within a file must not decrease.
func (g *commandEnv) newHarnessHistory() (*stream.Writer, error) {
	for n := 1; ; n++ {
		name := harnessName(n)
		file, err := os.OpenFile(g.history(name), os.O_CREATE|os.O_EXCL, 0o644)
		if errors.Is(err, os.ErrExist) {
			continue
		}
		if err = errors.Join(err, file.Close()); err != nil {
			return nil, fmt.Errorf("create the history file for the drain: %w", err)
		}
		return stream.OpenWriter(g.history(name), name)
	}
}

// loadLastMessages reads from the histories each producer's last message, and which
// channels have delivered it.
func (d *drainer) loadLastMessages() error {
	names, err := d.names()
	if err != nil {
		return err
	}
	var consumers []string
	for _, name := range names {
		w, err := d.read(name)
		if err != nil {
			return err
		}
		if len(w.Consumers) > 0 {
			consumers = append(consumers, name)
			continue
		}
		if err := d.lastOf(name); err != nil {
			return err
		}
	}
	for _, channel := range channels() {
		d.seen[channel] = map[string]bool{}
	}
	for _, name := range consumers {
		tail := stream.NewTail(d.history(name))
		_, err := d.drainTail(tail, d.consumed)
		if err := errors.Join(err, tail.Close()); err != nil {
			return err
		}
	}
	return nil
}

// lastOf stores in lastIDs the id of a producer's latest acknowledged end-of-run marker
// message.
func (d *drainer) lastOf(producer string) error {
	tail, last := stream.NewTail(d.history(producer)), ""
	_, err := d.drainTail(tail, func(e history.Event) {
		if e.Ev == history.Note && e.What == history.NoteSentinel {
			last = e.ID
		}
	})
	d.lastIDs[producer] = last
	return errors.Join(err, tail.Close())
}

// consumed records e if it is the delivery of a producer's last message. Other deliveries
// are not stored, because there may be very many.
func (d *drainer) consumed(e history.Event) {
	if e.Ev != history.Consume || d.seen[e.Channel] == nil {
		return
	}
	for _, last := range d.lastIDs {
		if last == e.ID {
			d.seen[e.Channel][e.ID] = true
		}
	}
}

// whileConsuming runs one consumer per channel until all channels are empty or ctx is done.
// It returns the channels that were not proven empty.
func (d *drainer) whileConsuming(ctx context.Context) (left []string, err error) {
	var consumers []*actor
	for _, create := range []func() (*actor, error){d.orderedConsumer, func() (*actor, error) { return d.newSharedConsumer(0) }} {
		a, err := create()
		if err != nil {
			return nil, err
		}
		defer a.release()
		consumers = append(consumers, a)
		tail := stream.NewTail(d.history(a.name))
		defer func() { err = errors.Join(err, tail.Close()) }()
		if _, err := d.drainTail(tail, nil); err != nil { // skip the lines that loadLastMessages has read
			return nil, err
		}
		d.follow = append(d.follow, tail)
	}
	err = d.whileRunning(ctx, consumers, func(ctx context.Context) (err error) {
		if err = d.sendSentinels(ctx); err == nil {
			left, err = d.watch(ctx)
		}
		return err
	})
	return left, err
}

// sendSentinels makes a producer send a new end-of-run marker message if it has no
// acknowledged one, or if some channel has not delivered it. The old marker may be lost,
// and only a delivered marker proves that nothing more will arrive.
func (d *drainer) sendSentinels(ctx context.Context) error {
	var names []string
	for name, last := range d.lastIDs {
		if last == "" || len(d.missing(last)) > 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	var mu sync.Mutex
	var errs []error
	var all sync.WaitGroup
	free := make(chan struct{}, maxSentinelSenders)
	for _, name := range names {
		free <- struct{}{}
		all.Go(func() {
			defer func() { <-free }()
			err := d.sendSentinel(ctx, name)
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
		})
	}
	all.Wait()
	for _, name := range names {
		errs = append(errs, d.lastOf(name))
	}
	return errors.Join(errs...)
}

func (d *drainer) sendSentinel(ctx context.Context, name string) error {
	a, err := d.take(name)
	if err != nil {
		return err
	}
	defer a.release()
	_, err = d.publish(ctx, a, 0, d.Drain)
	return err
}

// missing returns the channels that have not delivered the message id.
func (d *drainer) missing(id string) []string {
	var list []string
	for _, channel := range channels() {
		if !d.seen[channel][id] {
			list = append(list, channel)
		}
	}
	return list
}

// watch polls the consumers' histories and the brokers' statistics until every channel has
// delivered all last messages and is empty, or ctx is done. It returns the channels that
// were not proven empty.
func (d *drainer) watch(ctx context.Context) (left []string, err error) {
	proof := run.NewEmptiness(len(d.lastIDs), channels())
	for _, last := range d.lastIDs {
		if last != "" {
			proof.Observe(history.Event{Ev: history.Note, What: history.NoteSentinel, ID: last})
		}
	}
	for {
		for _, tail := range d.follow {
			if _, err := d.drainTail(tail, d.consumed); err != nil {
				return nil, err
			}
		}
		for channel, ids := range d.seen {
			for id := range ids {
				proof.Observe(history.Event{Ev: history.Consume, Channel: channel, ID: id})
			}
		}
		backlog, _ := d.backlog(ctx)
		for _, channel := range proof.Look(backlog, 0) {
			err = errors.Join(err, d.note(history.NoteDrained, channel, ""))
		}
		switch {
		case err != nil || proof.Done():
			return nil, err
		case ctx.Err() != nil:
			proof.Rest(func(channel, text string) {
				left = append(left, channel)
				err = errors.Join(err, d.note(history.NoteBacklog, channel, text))
			})
			return left, err
		}
		wait.Sleep(ctx, askEvery)
	}
}

func (d *drainer) note(what, channel, text string) error {
	_, err := d.notes.Append(history.Event{Ev: history.Note, What: what, Topic: topic, Channel: channel, Text: text})
	return err
}
