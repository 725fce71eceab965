package bench

import (
	"fmt"
	"os"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// syncs is the number of appends that one call of timeDisk measures.
const syncs = 200

// timeDisk measures the latency of appending size bytes to a temporary file in dir and
// syncing it as the broker does. This is a lower bound for any journal on that disk.
func timeDisk(dir string, size int) (*hdrhistogram.Histogram, error) {
	f, err := os.CreateTemp(dir, "disk-time-")
	if err != nil {
		return nil, fmt.Errorf("measure disk latency: %w", err)
	}
	defer func() {
		f.Close()
		_ = os.Remove(f.Name()) // best effort; a leftover file is easy to recognize
	}()
	times, block := newHistogram(), make([]byte, size)
	for range syncs {
		began := time.Now()
		if _, err := f.Write(block); err != nil {
			return nil, fmt.Errorf("measure disk latency: %w", err)
		}
		if err := syncData(f); err != nil {
			return nil, fmt.Errorf("measure disk latency: sync %s: %w", f.Name(), err)
		}
		record(times, time.Since(began))
	}
	return times, nil
}
