package antithesis

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/run/quiet"
	"pestle/scenarios"
)

// This file stops the faults, and runs the clients whose progress is then checked.

// quietMargin is requested in addition to the two windows, for the time before and between them.
const quietMargin = 10 * time.Second

// progressBound is the time that the producer gets for its progress, and then the consumers for theirs.
func (g *commandEnv) progressBound() time.Duration { return g.Drain / 2 }

// stopFaults asks the platform for a period without faults. It does nothing outside the platform.
func (g *commandEnv) stopFaults(ctx context.Context, length time.Duration) error {
	if g.StopFaults == "" {
		return nil
	}
	seconds := min(int64((length+quietMargin)/time.Second), quiet.MaxSeconds)
	output, err := exec.CommandContext(ctx, g.StopFaults, strconv.FormatInt(seconds, 10)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("stop the faults with %s, the command in %s: %w: %.200q", g.StopFaults, quiet.Variable, err, output)
	}
	return nil
}

// isProgressDue reports whether the faults have had twice as long as a check stops them, since
// the first driver started or the previous check's quiet period ended.
func (g *commandEnv) isProgressDue(now int64) (bool, error) {
	if g.StopFaults == "" || g.Drain+quietMargin > quiet.MaxSeconds*time.Second {
		return false, nil
	}
	windows, err := g.windows()
	if err != nil {
		return false, err
	}
	if len(windows) > 0 {
		return now >= windows[len(windows)-1].Began+int64(3*g.Drain+quietMargin), nil
	}
	first, err := stream.ReadFile(g.history(harnessName(1)))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return len(first) > 0 && now >= first[0].T+int64(2*g.Drain), err
}

// checkProgressIfDue stops the faults in the middle of a test, and asserts both progress properties.
func (g *commandEnv) checkProgressIfDue(ctx context.Context) error {
	due, err := g.isProgressDue(stream.Now())
	if !due || err != nil {
		return err
	}
	reader, err := g.awaitOrderedConsumer(ctx)
	if errors.Is(err, errLocked) {
		return nil // a later command checks instead
	}
	if err != nil {
		return err
	}
	defer reader.release()
	due, err = g.isProgressDue(stream.Now()) // the previous holder of the lock may have checked
	if !due || err != nil {
		return err
	}
	if err := g.stopFaults(ctx, g.Drain); err != nil {
		return err
	}
	found, err := g.checkProgress(ctx, reader)
	if ctx.Err() != nil {
		return nil // the platform cancels this command when a final one starts
	}
	for _, w := range found.windows {
		err = errors.Join(err, g.assertWindow(w))
	}
	return err
}

// awaitOrderedConsumer is like orderedConsumer, but it waits for a driver to finish.
func (g *commandEnv) awaitOrderedConsumer(ctx context.Context) (*actor, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*longestConsume)
	defer cancel()
	for {
		a, err := g.orderedConsumer()
		if !errors.Is(err, errLocked) || ctx.Err() != nil {
			return a, err
		}
		wait.Sleep(ctx, pollEvery)
	}
}

// recovery is what checkProgress has found.
type recovery struct {
	windows []window
	at      int64  // when the producer had made progress; 0 if it made none
	term    uint64 // the Raft term of the topic's leader at that time
}

// checkProgress runs a new producer until it has made progress, and then adds a consumer for each
// channel. The faults must be stopped. The caller's lock on reader, the consumer of the channel
// "ordered", keeps other checks out.
func (g *commandEnv) checkProgress(ctx context.Context, reader *actor) (found recovery, err error) {
	producer, err := g.newActor("producer-", func(name string, n uint64) scenarios.Workload {
		w := workload()
		w.Producers = []scenarios.Producer{{Name: name, Interval: int64(20 * time.Millisecond), Pending: 1, MinSize: 1, MaxSize: 100, Seed: n}}
		return w
	})
	if err != nil {
		return found, err
	}
	defer producer.release()
	acks := newWindow(checker.ProducerProgress, stream.Now(), g.progressBound())
	err = g.whileRunning(ctx, []*actor{producer}, func(ctx context.Context) error {
		if err := g.measure(ctx, &acks, producer); err != nil {
			return err
		}
		found.windows = append(found.windows, acks)
		// A broker that was still starting answers now. Its restart must be seen before its backlog is consumed.
		if err := g.noteInstances(ctx); err != nil || !acks.holds() {
			return err
		}
		_, found.term = g.backlog(ctx)
		found.at = stream.Now()
		deliveries, err := g.checkDeliveries(ctx, reader)
		if err == nil {
			found.windows = append(found.windows, deliveries)
		}
		return err
	})
	return found, err
}

// checkDeliveries measures the progress of reader and of a new consumer of the channel "shared".
func (g *commandEnv) checkDeliveries(ctx context.Context, reader *actor) (window, error) {
	other, err := g.newSharedConsumer(0)
	if err != nil {
		return window{}, err
	}
	defer other.release()
	w := newWindow(checker.ConsumerProgress, stream.Now(), g.progressBound())
	err = g.whileRunning(ctx, []*actor{reader, other}, func(ctx context.Context) error { return g.measure(ctx, &w, reader, other) })
	return w, err
}

// measure fills w from the histories of running clients, and stores it.
func (g *commandEnv) measure(ctx context.Context, w *window, clients ...*actor) (err error) {
	var tails []*stream.Tail
	for _, a := range clients {
		tail := stream.NewTail(g.history(a.name))
		defer func() { err = errors.Join(err, tail.Close()) }()
		tails = append(tails, tail)
	}
	err = w.count(func() (events []history.Event, now int64, err error) {
		wait.Sleep(ctx, pollEvery)
		now, err = stream.Now(), ctx.Err()
		for _, tail := range tails {
			_, read := g.drainTail(tail, func(e history.Event) { events = append(events, e) })
			err = errors.Join(err, read)
		}
		return events, now, err
	})
	if err != nil {
		return fmt.Errorf("check %s: %w", w.Property, err)
	}
	return g.storeWindow(*w)
}

func (g *commandEnv) windowsPath() string { return filepath.Join(g.State, "progress.ndjson") }

// storeWindow appends a line to the file of windows, with one write.
func (g *commandEnv) storeWindow(w window) error {
	file, err := os.OpenFile(g.windowsPath(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(w), file.Close())
	}
	if err != nil {
		return fmt.Errorf("store the check of %s: %w", w.Property, err)
	}
	return nil
}

// windows returns the stored windows of all commands, oldest first.
func (g *commandEnv) windows() (list []window, err error) {
	content, err := os.ReadFile(g.windowsPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the checks of progress: %w", err)
	}
	for line := range bytes.Lines(content) {
		if !bytes.HasSuffix(line, []byte("\n")) {
			break // another command is writing it
		}
		var w window
		if err := json.Unmarshal(line, &w); err != nil {
			return nil, fmt.Errorf("read %s, line %d: %w", g.windowsPath(), len(list)+1, err)
		}
		list = append(list, w)
	}
	return list, nil
}
