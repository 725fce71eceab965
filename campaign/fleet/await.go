package fleet

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
)

// Expected is a shard of a campaign that another process is running, or will run.
type Expected struct {
	Dir   string
	Shard result.Shard
}

// ErrStalled means that Await timed out because no shard made progress.
var ErrStalled = errors.New("no shard has made progress")

// Await waits until each shard has run all its seeds, whatever their verdicts, and then
// reads the shards. It returns ErrStalled if no shard records a run within the idle
// timeout. It calls the callback whenever the number of unfinished shards changes.
func Await(ctx context.Context, shards []Expected, idle time.Duration, waiting func(pending int)) (*Parts, error) {
	pending := slices.Clone(shards)
	count, size, changed := 0, int64(0), time.Now()
	for {
		if pending = slices.DeleteFunc(pending, Expected.finished); len(pending) == 0 {
			break
		}
		if len(pending) != count {
			count, changed = len(pending), time.Now()
			waiting(count)
		}
		if now := recordedBytes(pending); now != size {
			size, changed = now, time.Now()
		}
		if time.Since(changed) >= idle {
			return nil, fmt.Errorf("%w for %v: %d of %d shards did not finish, including %s", ErrStalled, idle, count, len(shards), pending[0].Dir)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(time.Second):
		}
	}
	var dirs []string
	for _, s := range shards {
		dirs = append(dirs, s.Dir)
	}
	return ReadParts(dirs)
}

// finished reports whether the shard has run all its seeds. An interrupted shard is not
// finished, because it will be resumed.
func (e Expected) finished() bool {
	c, err := result.Read(e.Dir)
	return err == nil && c.Ended == result.EndedDone && c.Shard != nil && *c.Shard == e.Shard
}

func recordedBytes(shards []Expected) (size int64) {
	for _, s := range shards {
		if info, err := os.Stat(filepath.Join(s.Dir, stored.ResultsName)); err == nil {
			size += info.Size()
		}
	}
	return size
}
