package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// floorFileSize is the size of the file that stands for a node's journal. Writes wrap around.
const floorFileSize = 4 << 20

// floor measures the latency that the machine imposes on a Load without any broker. For each
// node, a thread wakes when a message is due, writes it to a file and syncs it. A message counts
// as acknowledged once a majority has synced it. Unlike timeDisk, this runs as long as the
// brokers do, so it meets as many stalls of the disk and of the scheduler.
type floor struct {
	files  []*os.File
	rounds []Latency
	all    *hdrhistogram.Histogram
}

// open creates the files in dir. They have no names, so close removes them.
func (f *floor) open(dir string, nodes int) error {
	f.all = newHistogram()
	for range nodes {
		file, err := os.CreateTemp(dir, "floor-")
		if err == nil {
			f.files = append(f.files, file)
			_, err = file.Write(make([]byte, floorFileSize))
			err = errors.Join(err, os.Remove(file.Name()), file.Sync())
		}
		if err != nil {
			return fmt.Errorf("measure the machine's own latency: %w", err)
		}
	}
	return nil
}

func (f *floor) close() {
	for _, file := range f.files {
		file.Close()
	}
}

// measure runs one round.
func (f *floor) measure(ctx context.Context, load Load) error {
	took, failures := make([][]time.Duration, len(f.files)), make([]error, len(f.files))
	begin := time.Now().Add(time.Millisecond) // time for the threads to start
	var threads sync.WaitGroup
	for i, file := range f.files {
		threads.Go(func() { took[i], failures[i] = syncOnSchedule(ctx, file, load, begin) })
	}
	threads.Wait()
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("measure the machine's own latency: %w", err)
	}
	round := majorityLatency(took)
	f.all.Merge(round)
	f.rounds = append(f.rounds, latencyOf(round))
	return nil
}

// majorityLatency records, for each message, the time by which most nodes had synced it.
func majorityLatency(byNode [][]time.Duration) *hdrhistogram.Histogram {
	h, times := newHistogram(), make([]time.Duration, len(byNode))
	for message := range byNode[0] {
		for node := range byNode {
			times[node] = byNode[node][message]
		}
		slices.Sort(times)
		record(h, times[len(times)/2])
	}
	return h
}

// syncOnSchedule returns the time from when each message was due until it was durable. Messages
// that are due together share a sync, as they do in a broker.
func syncOnSchedule(ctx context.Context, file *os.File, load Load, begin time.Time) (took []time.Duration, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	sharpenTimers()
	step := time.Second / time.Duration(load.Rate)
	sinceDue := func() time.Duration { return time.Since(begin) - time.Duration(len(took))*step }
	data := make([]byte, max(floorFileSize, load.Size))
	for total, at := int(load.For/step), 0; len(took) < total; {
		for sinceDue() < 0 {
			sleepInKernel(-sinceDue())
		}
		batch := min(1+int(sinceDue()/step), total-len(took), len(data)/max(1, load.Size))
		if at+batch*load.Size > len(data) {
			at = 0
		}
		n, err := file.WriteAt(data[:batch*load.Size], int64(at))
		if err = errors.Join(err, syncData(file), ctx.Err()); err != nil {
			return nil, err
		}
		at += n
		for range batch {
			took = append(took, sinceDue())
		}
	}
	return took, nil
}
