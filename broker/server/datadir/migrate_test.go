package datadir

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pestle/broker/core"
	"pestle/broker/internal/released"
	"pestle/broker/journal"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

func migrate(fs FS) error {
	return Migrate(context.Background(), fs, step.Config{FileSize: released.FileSize, Salt: 7}, slog.New(slog.DiscardHandler))
}

func sameFiles(a, b map[string][]byte) bool { return maps.EqualFunc(a, b, bytes.Equal) }

// migrationCase holds a recorded directory before and after an undisturbed migration.
type migrationCase struct {
	t             *testing.T
	before, after map[string][]byte
	changes       int // number of mutating file operations in the migration
}

// newMigrationCase migrates the recording of a single broker, and checks that a broker
// recovers every message from the result.
func newMigrationCase(t *testing.T) *migrationCase {
	rec := released.Load(t, "0.1.0", 1)
	fs := newMemFS(rec.Nodes[0].Files)
	if err := migrate(fs); err != nil {
		t.Fatal(err)
	}
	c := &migrationCase{t: t, before: rec.Nodes[0].Files, after: fs.afterPowerLoss(func(int) bool { return false }), changes: fs.changes}
	disk, r := New(newMemFS(c.after), nil), core.NewRecovery(step.Config{DataGroups: 4})
	if err := disk.Load(r); err != nil {
		t.Fatal(err)
	}
	node, err := r.Finish(step.Time{}, &step.Effects{})
	if err != nil {
		t.Fatal(err)
	}
	for _, ch := range rec.Channels {
		sums := node.Sums(ch.Topic, func(at journal.Position, size int64) []byte { return c.after[FileName(at.File)][at.Offset:][:size] })
		for _, m := range ch.Messages {
			if !slices.Contains(sums, journal.Sum([]byte(m.Body))) {
				t.Fatalf("message %s of topic %s is missing", m.ID, ch.Topic)
			}
		}
	}
	return c
}

// isUncommitted reports whether no journal file has today's format. It then checks that the
// old release would find its files unchanged.
func (c *migrationCase) isUncommitted(files map[string][]byte, what string) bool {
	c.t.Helper()
	files = maps.Clone(files)
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return strings.HasSuffix(name, stagedSuffix) })
	for _, data := range files {
		if journal.FileVersion(data) == journal.Version {
			return false
		}
	}
	if !sameFiles(files, c.before) {
		c.t.Fatalf("%s: the old journal has changed although the migration is not committed", what)
	}
	return true
}

// checkNextStart checks that migrating the files gives the same result as a migration that
// was never interrupted.
func (c *migrationCase) checkNextStart(files map[string][]byte, what string) {
	c.t.Helper()
	fs := newMemFS(files)
	if err := migrate(fs); err != nil {
		c.t.Fatalf("%s: the next start fails: %v", what, err)
	}
	if !sameFiles(fs.content(), c.after) {
		c.t.Fatalf("%s: the next start leaves %v", what, slices.Sorted(maps.Keys(fs.files)))
	}
}

// crashAt runs a migration that crashes at its nth mutating file operation, and returns the
// directories that this can leave. It returns nil if the migration completes before that.
func crashAt(files map[string][]byte, n int) (outcomes []map[string][]byte) {
	fs := newMemFS(files)
	fs.failAt, fs.failure = n, errCrash
	if migrate(fs) == nil {
		return nil
	}
	outcomes = append(outcomes, fs.content()) // only the process was killed
	for lone := -1; lone < len(fs.pending); lone++ {
		outcomes = append(outcomes,
			fs.afterPowerLoss(func(i int) bool { return i == lone }),
			fs.afterPowerLoss(func(i int) bool { return i != lone }))
	}
	return outcomes
}

func TestMigrationSurvivesACrashAtEveryWrite(t *testing.T) {
	testsize.Slow(t)
	c := newMigrationCase(t)
	committed := 0
	for n := 1; n <= c.changes; n++ {
		outcomes := crashAt(c.before, n)
		if outcomes == nil {
			t.Fatalf("the migration ignored the failure of operation %d", n)
		}
		for i, files := range outcomes {
			what := fmt.Sprintf("crash at operation %d, outcome %d", n, i)
			if !c.isUncommitted(files, what) {
				committed++
			}
			c.checkNextStart(files, what)
		}
	}
	if committed == 0 {
		t.Error("no crash came after the commit")
	}
}

func TestResumedMigrationSurvivesAnotherCrash(t *testing.T) {
	c := newMigrationCase(t)
	first := 1
	for c.isUncommitted(crashAt(c.before, first)[0], "first crash") {
		first++
	}
	interrupted := crashAt(c.before, first)[0]
	for n := 1; crashAt(interrupted, n) != nil; n++ {
		for i, files := range crashAt(interrupted, n) {
			c.checkNextStart(files, fmt.Sprintf("second crash at operation %d, outcome %d", n, i))
		}
	}
}

func TestMigrationSurvivesAFullDiskAtEveryWrite(t *testing.T) {
	c := newMigrationCase(t)
	for n := 1; n <= c.changes; n++ {
		what := fmt.Sprintf("full disk at operation %d", n)
		fs := newMemFS(c.before)
		fs.failAt, fs.failure = n, syscall.ENOSPC
		err := migrate(fs)
		switch {
		case !errors.Is(err, syscall.ENOSPC):
			t.Fatalf("%s: got %v", what, err)
		case !c.isUncommitted(fs.content(), what):
		case !sameFiles(fs.content(), c.before):
			t.Errorf("%s: temporary files are left", what)
		case !strings.Contains(err.Error(), "needs about 1 MiB of free space"):
			t.Errorf("%s: the error does not say how much space is needed: %v", what, err)
		}
		c.checkNextStart(fs.content(), what)
	}
}

func TestCancelledMigrationChangesNothing(t *testing.T) {
	before := released.Load(t, "0.1.0", 1).Nodes[0].Files
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	fs := newMemFS(before)
	if err := Migrate(ctx, fs, step.Config{}, slog.New(slog.DiscardHandler)); !errors.Is(err, context.Canceled) || !sameFiles(fs.content(), before) {
		t.Errorf("got %v and the files %v", err, slices.Sorted(maps.Keys(fs.files)))
	}
}

func TestDamagedOldJournalIsRefusedUnchanged(t *testing.T) {
	node := released.Load(t, "0.1.0", 1).Nodes[0]
	numbers := slices.Sorted(maps.Keys(node.Journal()))
	for _, n := range numbers[:len(numbers)-2] {
		for _, at := range []int{20, 100, 9000} {
			fs := newMemFS(node.Files)
			fs.files[FileName(n)].data[at] ^= 1
			err := migrate(fs)
			if want := fmt.Sprintf("journal file %d is damaged at offset ", n); err == nil || !strings.Contains(err.Error(), want) || fs.changes > 0 {
				t.Errorf("byte %d of file %d: got %v after %d changes, want %q and none", at, n, err, fs.changes, want)
			}
		}
	}
}

func TestAnotherNodesJournalIsNotMigrated(t *testing.T) {
	fs := newMemFS(released.Load(t, "0.1.0", 3).Nodes[1].Files)
	if err := migrate(fs); err == nil || !strings.Contains(err.Error(), "belongs to node 2, but this is node 1") || fs.changes > 0 {
		t.Errorf("got %v after %d changes", err, fs.changes)
	}
}

func TestOldJournalWithoutRecordsIsRemoved(t *testing.T) {
	header := journal.AppendFileHeader(nil, 1, 5)[:32]
	header[8] = journal.OldVersion
	header = binary.LittleEndian.AppendUint64(header, uint64(journal.Sum(header)))
	fs := newMemFS(map[string][]byte{FileName(1): header})
	if err := migrate(fs); err != nil || len(fs.files) > 0 {
		t.Errorf("got %v and %d files", err, len(fs.files))
	}
}

// Temporary files that an abandoned migration left must not become part of another journal.
func TestLeftoversNextToAnUnrelatedJournalAreIgnored(t *testing.T) {
	files := released.Load(t, "0.2.0", 1).Nodes[0].Files
	files[stagedName(1)] = journal.AppendFileHeader(nil, 1, 7)
	fs := newMemFS(files)
	if err := migrate(fs); err != nil || fs.changes > 0 {
		t.Errorf("got %v after %d changes", err, fs.changes)
	}
}
