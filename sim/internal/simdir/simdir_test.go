package simdir

import (
	"errors"
	"strings"
	"testing"

	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/internal/disk"
)

const fileSize = 16 << 10

// rig is a mounted directory with its own event queue.
type rig struct {
	*dir
	wakes []Worker
}

func newRig(t *testing.T, seed uint64) *rig {
	var mounts Mounts
	t.Cleanup(mounts.Close)
	r := &rig{}
	r.dir = mounts.Mount(Config{
		Disk: disk.New(random.New(seed), disk.Options{}), Rand: random.New(seed), FileSize: fileSize,
		Wake: func(_ int64, w Worker) { r.wakes = append(r.wakes, w) },
	}).(*dir)
	return r
}

// execute runs one effect to its end.
func (r *rig) execute(e step.Effect) (result Result) {
	r.Submit(e)
	for r.Start(0); len(r.wakes) > 0; r.wakes = r.wakes[1:] {
		for _, result = range r.Advance(r.workers[r.wakes[0]].due, r.wakes[0]) {
			if result.Fatal != nil {
				return result
			}
		}
	}
	return result
}

func TestRealCodeKeepsTheRulesAndTheData(t *testing.T) {
	for seed := range uint64(40) {
		r := newRig(t, seed)
		for _, e := range []step.Effect{
			{Kind: step.FxCreate, File: 1, N: fileSize},
			{Kind: step.FxCreate, File: 2, N: fileSize},
			{Kind: step.FxWrite, File: 1, Data: []byte("old!body")},
			{Kind: step.FxSync, File: 1},
			{Kind: step.FxCreate, File: 3, N: fileSize},
			{Kind: step.FxRecycle, From: 1, File: 4, Data: []byte("new!")},
			{Kind: step.FxRemove, File: 2},
		} {
			if got := r.execute(e); got.Fatal != nil || got.Event.Failed || got.Effect.Kind != e.Kind || r.Violation() != nil {
				t.Fatalf("seed %d: %+v gives %+v and the violation %v", seed, e, got, r.Violation())
			}
		}
		if got := r.execute(step.Effect{Kind: step.FxRead, File: 4, N: 8}); string(got.Event.Data) != "new!body" {
			t.Fatalf("seed %d: the read gives %+v", seed, got)
		}
		r.Close()
		r.Disk.Crash(disk.PowerLoss)
		if content, _ := r.Disk.Content(4); len(r.Disk.Names()) != 2 || !strings.HasPrefix(string(content), "new!body") {
			t.Fatalf("seed %d: a power loss leaves the files %v", seed, r.Disk.Names())
		}
	}
}

func TestMistakesAreReported(t *testing.T) {
	one, unfinished := datadir.FileName(1), datadir.FileName(2)+unfinishedSuffix
	write := func(f datadir.File) error { _, err := f.WriteAt([]byte("x"), 0); return err }
	open := func(s fileSystem) error { _, err := s.Open(one); return err }
	for want, mistake := range map[string]func(s fileSystem, f datadir.File) error{
		"is deleted but still open": func(s fileSystem, _ datadir.File) error { return s.Remove(one) },
		"is open twice":             func(s fileSystem, _ datadir.File) error { return open(s) },
		"was left behind":           func(s fileSystem, _ datadir.File) error { return s.Rename(one, unfinished) },
		"closed with unsynced":      func(s fileSystem, f datadir.File) error { return errors.Join(write(f), f.Close(), open(s)) },
		"before its rename is": func(s fileSystem, f datadir.File) error {
			return errors.Join(s.Rename(one, unfinished), write(f))
		},
		"before its content was": func(s fileSystem, f datadir.File) error {
			return errors.Join(write(f), s.Rename(one, datadir.FileName(2)))
		},
		"the directory was not synced": func(s fileSystem, _ datadir.File) error {
			defer s.checkSuccess(&step.Effect{Kind: step.FxCreate, File: 2})
			return s.Rename(one, datadir.FileName(2))
		},
	} {
		s := fileSystem{newRig(t, 1).dir}
		f, err := s.Create(one)
		if err = errors.Join(err, s.Sync(), mistake(s, f)); err != nil {
			t.Fatal(err)
		}
		if s.checkDescriptors(); s.Violation() == nil || !strings.Contains(s.Violation().Detail, want) {
			t.Errorf("the violation is %v, want one with %q", s.Violation(), want)
		}
	}
}
