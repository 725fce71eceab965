package datadir

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"syscall"
	"time"

	"pestle/broker/internal/journalv1"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// A migration never modifies the old files, and takes these steps:
//
//  1. It writes and syncs the new files under temporary names, which no release reads. Their
//     numbers follow those of the old files, and there are at least two.
//  2. It gives the last new file its final name. This commits the migration, because the old
//     release refuses a directory that has a file of the new format.
//  3. It removes the old files, and renames the other new files, the first one last.
//
// If a start finds temporary files, it resumes step 3 if a journal file follows them, and
// otherwise removes them and starts over.

// stagedSuffix is appended to the name of a new journal file until the migration renames it.
const stagedSuffix = ".migrating"

// progressInterval is the minimum time between two progress lines.
const progressInterval = 2 * time.Second

// Migrate converts the journal of release 0.1.0 to today's format, or completes an
// interrupted migration. It does nothing to any other directory. The caller must hold the
// directory's lock. Of cfg, Migrate uses the node ID, the file size and the salt.
//
// If Migrate fails or ctx is cancelled, the directory has either the old journal,
// unchanged, or the complete new one, which the next call finishes installing.
func Migrate(ctx context.Context, fs FS, cfg step.Config, log *slog.Logger) error {
	m := &migration{ctx: ctx, fs: fs, cfg: cfg.WithDefaults(), log: log}
	names, err := fs.List()
	if err != nil {
		return fmt.Errorf("list data directory: %w", err)
	}
	for _, name := range names {
		if whole, found := strings.CutSuffix(name, stagedSuffix); found {
			m.staged = append(m.staged, journalFiles([]string{whole})...)
		}
	}
	files := journalFiles(names)
	versions := make([]uint32, len(files))
	for i, n := range files {
		header, err := readHeader(fs, FileName(n))
		if err != nil && len(m.staged) > 0 { // without a migration to resume, leave the error to the code that reads the file later
			return err
		}
		versions[i] = journal.FileVersion(header)
	}
	converted := slices.Index(versions, journal.Version)
	switch {
	case len(m.staged) > 0 && converted >= 0:
		if committed, err := m.isCommittedBy(files[converted]); !committed {
			return err
		}
		log.Info("completing an interrupted migration of the data directory")
		m.old = slices.DeleteFunc(files, func(n uint64) bool { return n >= m.staged[0] })
		return m.install()
	case len(m.staged) > 0 && len(files) == 0:
		return fmt.Errorf("the data directory has %s from an interrupted migration, but no journal files; nothing was changed: put the journal files back, or start with an empty directory", stagedName(m.staged[0]))
	case converted >= 0 || !slices.Contains(versions, journal.OldVersion):
		return nil
	}
	m.old = files
	return m.run()
}

func stagedName(n uint64) string { return FileName(n) + stagedSuffix }

// migration is the state of one call of Migrate.
type migration struct {
	ctx context.Context
	fs  FS
	cfg step.Config
	log *slog.Logger

	old      []uint64  // numbers of the old files, ascending
	staged   []uint64  // numbers of the new files that have their temporary name, ascending
	output   File      // the last staged file while it is being written, or nil
	reported time.Time // time of the last progress line
}

// isCommittedBy reports whether journal file n, the oldest of the current format, comes
// from the same migration as the temporary files. If not, the temporary files are leftovers
// next to an unrelated journal.
func (m *migration) isCommittedBy(n uint64) (bool, error) {
	first, err := readHeader(m.fs, stagedName(m.staged[0]))
	if err != nil {
		return false, err
	}
	renamed, err := readHeader(m.fs, FileName(n))
	if err != nil {
		return false, err
	}
	salt, valid := journal.Salt(m.staged[0], first)
	other, _ := journal.Salt(n, renamed)
	return valid && salt == other && n > m.staged[0], nil
}

// run migrates the old files from the beginning.
func (m *migration) run() error {
	started := time.Now()
	m.reported = started
	m.log.Info("migrating the data directory from release 0.1.0", "files", len(m.old))
	source := &oldFiles{fs: m.fs}
	defer source.close()
	j, err := m.replay(source)
	if err != nil {
		return err
	}
	if err := m.discardStaged(); err != nil {
		return err
	}
	if j.IsEmpty() {
		return m.removeOld()
	}
	messages, bytes := j.Size(m.cfg.FileSize)
	m.log.Info("migration: writing the new journal", "messages", messages, "space_needed_mib", mebibytes(bytes))
	if err = m.stage(j, source, messages); err == nil {
		err = m.commit()
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = fmt.Errorf("the migration of the data directory needs about %d MiB of free space: %w; the old data is unchanged: free that much space and start again, or keep running release 0.1.0", mebibytes(bytes), err)
	}
	if err != nil {
		return errors.Join(err, m.discardStaged())
	}
	if err := m.install(); err != nil {
		return err
	}
	m.log.Info("migrated the data directory; release 0.1.0 can no longer read it", "messages", messages, "duration", time.Since(started).Round(time.Millisecond))
	return nil
}

func mebibytes(bytes int64) int64 { return (bytes + 1<<20 - 1) >> 20 }

// progress logs how much of the work is done, at most once per progressInterval.
func (m *migration) progress(message, unit string, done, total int64) {
	if time.Since(m.reported) >= progressInterval {
		m.reported = time.Now()
		m.log.Info(message, unit, done, "total", total, "percent", 100*done/total)
	}
}

// replay reads and checks the whole old journal, one file at a time.
func (m *migration) replay(source *oldFiles) (*journalv1.Journal, error) {
	j := &journalv1.Journal{}
	for i, n := range m.old {
		if err := m.ctx.Err(); err != nil {
			return nil, err
		}
		data, err := source.readWhole(n)
		if err == nil {
			err = j.Feed(n, data)
		}
		if err != nil {
			return nil, m.refusal(j, err)
		}
		if !j.IsEmpty() && j.Node() != m.cfg.Node {
			return nil, fmt.Errorf("the data directory belongs to node %d, but this is node %d; nothing was changed: correct --node-id or --data-path", j.Node(), m.cfg.Node)
		}
		m.progress("migration: reading the old journal", "files", int64(i+1), int64(len(m.old)))
	}
	if err := j.Finish(); err != nil {
		return nil, m.refusal(j, err)
	}
	return j, nil
}

// refusal explains that the old journal cannot be read.
func (m *migration) refusal(j *journalv1.Journal, err error) error {
	if j.Clustered() || len(m.cfg.Cluster) > 1 {
		return fmt.Errorf("cannot migrate the data directory: %w. This is a node of a cluster, so do not restore a copy: upgrade the other nodes, start a new node with a new ID and --join, and run pestle cluster replace %d --new ID --address HOST:PORT", err, m.cfg.Node)
	}
	return fmt.Errorf("cannot migrate the data directory: %w", err)
}

// stage durably writes the new journal under temporary names.
func (m *migration) stage(j *journalv1.Journal, source *oldFiles, messages int64) error {
	copied := int64(0)
	err := j.Convert(journalv1.Target{
		FirstFile: m.old[len(m.old)-1] + 1, FileSize: m.cfg.FileSize, Salt: m.cfg.Salt,
		Read: source.read, Write: m.write,
		Copied: func(n int) {
			copied += int64(n)
			m.progress("migration: copying messages", "messages", copied, messages)
		},
	})
	if err == nil {
		err = m.closeOutput()
	}
	if err == nil {
		err = m.fs.Sync()
	}
	return err
}

// write writes to a staged file, which it creates for a write at offset 0.
func (m *migration) write(at journal.Position, data []byte) error {
	if err := m.ctx.Err(); err != nil {
		return err
	}
	if at.Offset == 0 {
		if err := m.closeOutput(); err != nil {
			return err
		}
		f, err := m.fs.Create(stagedName(at.File))
		if err != nil {
			return err
		}
		m.output, m.staged = f, append(m.staged, at.File)
	}
	_, err := m.output.WriteAt(data, at.Offset)
	return err
}

// closeOutput syncs and closes the staged file that is being written, if there is one.
func (m *migration) closeOutput() error {
	f := m.output
	if m.output = nil; f == nil {
		return nil
	}
	return errors.Join(f.Sync(), f.Close())
}

// commit gives the last staged file its final name.
func (m *migration) commit() error {
	last := len(m.staged) - 1
	err := m.fs.Rename(stagedName(m.staged[last]), FileName(m.staged[last]))
	if err == nil {
		m.staged = m.staged[:last]
	}
	return err
}

// discardStaged removes the temporary files of a migration that was not committed. Renaming
// the last file is the commit, and a rename can take effect although it reports an error.
// The last file is therefore removed first: if it is gone, removal fails and the others are
// kept.
func (m *migration) discardStaged() error {
	if m.output != nil {
		_ = m.output.Close() // its content no longer matters
		m.output = nil
	}
	for _, n := range slices.Backward(m.staged) {
		if err := m.fs.Remove(stagedName(n)); err != nil {
			return fmt.Errorf("remove the file of an unfinished migration: %w", err)
		}
	}
	m.staged = nil
	return nil
}

// removeOld durably removes the old files. If they are all empty, the oldest one goes last,
// so that a crash in between leaves a valid journal.
func (m *migration) removeOld() error {
	for _, n := range slices.Backward(m.old) {
		if err := m.fs.Remove(FileName(n)); err != nil {
			return err
		}
	}
	return m.fs.Sync()
}

// install replaces the old files with the staged ones, after the migration was committed.
func (m *migration) install() error {
	if err := m.fs.Sync(); err != nil { // the commit must be durable before an old file is removed
		return installError(err)
	}
	for _, n := range m.staged[1:] {
		if err := m.fs.Rename(stagedName(n), FileName(n)); err != nil {
			return installError(err)
		}
	}
	err := m.removeOld()
	if err == nil {
		err = m.fs.Rename(stagedName(m.staged[0]), FileName(m.staged[0]))
	}
	if err == nil {
		err = m.fs.Sync()
	}
	return installError(err)
}

func installError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot complete the migration of the data directory: %w; no data was lost: check the disk and its free space, and start again", err)
}

// oldFiles reads the old journal. It keeps one file open at a time.
type oldFiles struct {
	fs     FS
	number uint64
	file   File // the open file, or nil

	window []byte // bytes of the open file that were read last
	at     int64  // offset of window in the file
}

// readAhead is the minimum size of a read, in bytes, so that one read serves several
// adjacent messages.
const readAhead = 8 << 10

func (o *oldFiles) open(n uint64) error {
	if o.file != nil && o.number == n {
		return nil
	}
	o.close()
	f, err := o.fs.Open(FileName(n))
	if err != nil {
		return fmt.Errorf("open journal file: %w", err)
	}
	o.file, o.number = f, n
	return nil
}

func (o *oldFiles) close() {
	if o.file != nil {
		_ = o.file.Close() // nothing was written to it
	}
	o.file, o.window = nil, o.window[:0]
}

// readWhole returns the content of file n, which is valid until the next read.
func (o *oldFiles) readWhole(n uint64) ([]byte, error) {
	if err := o.open(n); err != nil {
		return nil, err
	}
	size, err := sizeOf(o.file, n)
	if err != nil {
		return nil, err
	}
	return o.read(journal.Position{File: n}, size)
}

// read returns size bytes at a position, which are valid until the next read.
func (o *oldFiles) read(at journal.Position, size int64) ([]byte, error) {
	if err := o.open(at.File); err != nil {
		return nil, err
	}
	if at.Offset < o.at || at.Offset+size > o.at+int64(len(o.window)) {
		want := int(max(size, readAhead))
		buffer := slices.Grow(o.window[:0], want)[:want]
		n, err := o.file.ReadAt(buffer, at.Offset)
		if o.window, o.at = buffer[:n], at.Offset; int64(n) < size {
			return nil, fmt.Errorf("read %d bytes at offset %d of journal file %s: %w", size, at.Offset, FileName(at.File), err)
		}
	}
	return o.window[at.Offset-o.at:][:size], nil
}
