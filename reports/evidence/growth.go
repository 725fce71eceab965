package evidence

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"time"

	"pestle/history/stream"
	"pestle/internal/rundir"
)

// sampleEvery is the interval at which RecordGrowth measures the logs.
const sampleEvery = 100 * time.Millisecond

// sample is one line of log-times.ndjson. The first line relates the history's clock to the
// wall clock. Each other line says that a log had grown to a size at a time.
type sample struct {
	T    int64  `json:"t"` // CLOCK_MONOTONIC in ns, as in the history
	Wall int64  `json:"wall,omitempty"`
	Log  string `json:"log,omitempty"`
	Size int64  `json:"size,omitempty"`
}

// RecordGrowth records when the logs of the system under test grow, until the context is
// done. From that, ReadLogs knows when a line was written even if it has no time stamp, or
// the broker's clock was wrong.
func RecordGrowth(ctx context.Context, dir string) error {
	file, err := os.Create(filepath.Join(dir, rundir.LogTimesName))
	if err != nil {
		return err
	}
	defer file.Close()
	out := json.NewEncoder(file)
	if err := out.Encode(sample{T: stream.Now(), Wall: time.Now().UnixNano()}); err != nil {
		return err
	}
	sizes := map[string]int64{}
	for last := false; !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-time.After(sampleEvery):
		}
		for _, name := range SystemLogs(dir) {
			if info, err := os.Stat(rundir.Log(dir, name)); err == nil && info.Size() > sizes[name] {
				sizes[name] = info.Size()
				if err := out.Encode(sample{T: stream.Now(), Log: name, Size: info.Size()}); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// growth is the content of log-times.ndjson.
type growth struct {
	anchor sample              // zero if the file does not exist
	byLog  map[string][]sample // in the order of growing size
}

// maxGrowthBytes limits how much of log-times.ndjson is read. It is enough for a day.
const maxGrowthBytes = 128 << 20

// parseGrowth skips the lines that it cannot use, such as a last line that a kill cut off.
func parseGrowth(r io.Reader) growth {
	g := growth{byLog: map[string][]sample{}}
	lines := bufio.NewScanner(io.LimitReader(r, maxGrowthBytes))
	for lines.Scan() {
		var s sample
		if json.Unmarshal(bytes.TrimSpace(lines.Bytes()), &s) != nil {
			continue
		}
		switch list := g.byLog[s.Log]; {
		case s.Wall != 0:
			g.anchor = s
		case len(list) == 0 || s.Size > list[len(list)-1].Size:
			g.byLog[s.Log] = append(list, sample{T: s.T, Size: s.Size})
		}
	}
	return g
}
