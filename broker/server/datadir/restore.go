package datadir

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"pestle/broker/internal/backup"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// Backup is a verified backup without its message bodies.
type Backup = backup.Contents

// BackupSummary describes the content of a backup.
type BackupSummary = backup.Summary

// BackupError describes why a backup cannot be used.
type BackupError = backup.Error

// InspectBackup reads and verifies a whole backup. It calls progress with the number of
// messages read and expected. If the backup is unusable, the error is a *BackupError.
func InspectBackup(in io.Reader, progress func(done, total int64)) (*Backup, error) {
	return backup.Inspect(in, progress)
}

// restoreMarker is the name of an empty file that exists from before the first write of a
// restore until after its last sync. No broker starts on a directory that has it.
const restoreMarker = "restore-incomplete"

// checkRestored returns an error if a restore into the directory has not completed.
func checkRestored(names []string) error {
	if slices.Contains(names, restoreMarker) {
		return fmt.Errorf("a restore into the data directory has not completed (it has the file %s); run pestle broker restore again, or empty the directory", restoreMarker)
	}
	return nil
}

// CheckRestorable returns an error unless the directory is empty, or has only the remains
// of an interrupted restore.
func CheckRestorable(fs FS) error {
	names, err := fs.List()
	if err != nil {
		return fmt.Errorf("list data directory: %w", err)
	}
	interrupted := slices.Contains(names, restoreMarker)
	for _, name := range names {
		_, isJournal := parseFileName(name)
		if name != lockName && name != restoreMarker && name != "lost+found" && !(isJournal && interrupted) {
			return fmt.Errorf("the data directory is not empty (it has %s); a restore never replaces or adds to existing data: choose an empty directory", name)
		}
	}
	return nil
}

// Restore writes the journal of one node of a new cluster into an empty directory. The
// reader must yield the same backup from which InspectBackup produced b. Of cfg, Restore
// uses the node ID, the cluster, the initial feature level and the file size.
//
// If Restore fails after its first write, or the process is killed, no broker starts on the
// directory until a later call succeeds.
func Restore(ctx context.Context, fs FS, cfg step.Config, b *Backup, in io.Reader, progress func(done, total int64)) (err error) {
	var salt [8]byte
	_, _ = rand.Read(salt[:]) // never fails
	cfg.Salt = binary.LittleEndian.Uint64(salt[:])
	r, err := b.Restoration(cfg)
	if err != nil {
		return err
	}
	lock, err := fs.Lock()
	if err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := CheckRestorable(fs); err != nil {
		return err
	}
	out := &restoredFiles{ctx: ctx, fs: fs}
	if err = out.begin(); err == nil {
		err = r.Run(in, out.write, progress)
	}
	if err == nil {
		err = errors.Join(out.closeFile(), fs.Sync())
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = fmt.Errorf("the restore needs about %d MiB of free space: %w", mebibytes(r.Size()), err)
	}
	if err != nil {
		_ = out.closeFile() // its content no longer matters
		return errors.Join(err, out.removeJournal())
	}
	if err := fs.Remove(restoreMarker); err != nil {
		return err
	}
	return fs.Sync()
}

// restoredFiles writes the journal files of a restore.
type restoredFiles struct {
	ctx  context.Context
	fs   FS
	file File // the file that is being written, or nil
}

// begin durably marks the directory as incomplete, and removes what an interrupted restore
// left.
func (o *restoredFiles) begin() error {
	marker, err := o.fs.Create(restoreMarker)
	if err != nil {
		return err
	}
	if err := errors.Join(marker.Sync(), marker.Close(), o.fs.Sync()); err != nil {
		return err
	}
	return o.removeJournal()
}

func (o *restoredFiles) removeJournal() error {
	names, err := o.fs.List()
	for _, name := range names {
		if _, isJournal := parseFileName(name); isJournal && err == nil {
			err = o.fs.Remove(name)
		}
	}
	return err
}

// write writes to a journal file, which it creates for a write at offset 0.
func (o *restoredFiles) write(at journal.Position, data []byte) error {
	if err := o.ctx.Err(); err != nil {
		return err
	}
	if at.Offset == 0 {
		if err := o.closeFile(); err != nil {
			return err
		}
		f, err := o.fs.Create(FileName(at.File))
		if err != nil {
			return err
		}
		o.file = f
	}
	_, err := o.file.WriteAt(data, at.Offset)
	return err
}

// closeFile syncs and closes the file that is being written, if there is one.
func (o *restoredFiles) closeFile() error {
	f := o.file
	if o.file = nil; f == nil {
		return nil
	}
	return errors.Join(f.Sync(), f.Close())
}
