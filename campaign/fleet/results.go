package fleet

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/textfile"
)

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// resultsFile is an open, locked results.ndjson.
type resultsFile struct {
	file *os.File
	id   stored.Identity // the file's first line
}

// openResults opens results.ndjson, creating it if the directory is empty, and returns the
// existing records. It returns ErrInUse if the directory holds another campaign or
// unrelated files.
func openResults(dir string, id stored.Identity) (*resultsFile, []result.Record, error) {
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return nil, nil, fmt.Errorf("%s is a file: %w", dir, stored.ErrInUse)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, nil, fmt.Errorf("create the campaign directory: %w", err)
	}
	path := filepath.Join(dir, stored.ResultsName)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		held, err := os.ReadDir(dir)
		if err != nil {
			return nil, nil, fmt.Errorf("read the campaign's directory: %w", err)
		}
		if len(held) > 0 {
			return nil, nil, fmt.Errorf("%s is not empty and is not a campaign directory: %w", dir, stored.ErrInUse)
		}
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("open the campaign's records: %w", err)
	}
	if id.WorkDir == (stored.WorkDir{}) { // a merge keeps that of its parts
		id.WorkDir = currentWorkDir(dir)
	}
	l := &resultsFile{file: file, id: id}
	records, err := l.load(dir, id)
	if err != nil {
		file.Close()
		return nil, nil, err
	}
	return l, records, nil
}

func (l *resultsFile) load(dir string, id stored.Identity) ([]result.Record, error) {
	if err := lockResults(l.file); err != nil {
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("another campaign is running in %s: wait for it, or %w", dir, stored.ErrInUse)
		}
		return nil, fmt.Errorf("lock %s: %w", l.file.Name(), err)
	}
	had, records, whole, err := stored.ParseResults(l.file)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", l.file.Name(), err)
	}
	if had != nil && startsAfresh(id, dir, *had, records) {
		had, whole = nil, 0
	}
	if err := l.prepareToAppend(whole); err != nil {
		return nil, fmt.Errorf("prepare %s for more results: %w", l.file.Name(), err)
	}
	if had == nil {
		if err := send(l.file, id); err != nil {
			return nil, fmt.Errorf("write the header of %s: %w", l.file.Name(), err)
		}
		return nil, nil
	}
	if why := id.Differs(*had); why != "" {
		return nil, fmt.Errorf("%s contains a different campaign: %s; %w", dir, why, stored.ErrInUse)
	}
	if why := id.SubjectDiffers(had.With(records)); why != "" {
		return nil, fmt.Errorf("the results in %s cannot be reused, because %s; %w", dir, why, stored.ErrInUse)
	}
	l.id = *had
	return records, nil
}

// startsAfresh reports whether the campaign in dir has tested nothing that would keep it from taking
// another subject. The system may have been installed since.
func startsAfresh(a stored.Identity, dir string, old stored.Identity, lines []result.Record) bool {
	if a.Differs(old) != "" || len(stored.LedgerOf(lines).Records) > 0 {
		return false
	}
	noneToKeep := len(lines) == 0 || a.SubjectDiffers(old.With(lines)) != ""
	return noneToKeep && len((Local{}).UnrecordedFailures(dir)) == 0
}

// prepareToAppend truncates the file's text to the given length, which removes the torn
// last line of a killed campaign. It also rewrites the file as UTF-8 with a final newline,
// in case an editor changed the encoding.
func (l *resultsFile) prepareToAppend(whole int64) error {
	saved, err := os.ReadFile(l.file.Name())
	if err != nil {
		return err
	}
	text := textfile.Decode(saved)
	text = text[:whole:whole]
	if whole > 0 && text[whole-1] != '\n' {
		text = append(text, '\n')
	}
	same := 0
	for same < min(len(saved), len(text)) && saved[same] == text[same] {
		same++
	}
	if err := l.file.Truncate(int64(same)); err != nil {
		return err
	}
	_, err = l.file.Write(text[same:])
	return err
}

// add appends a record with a single write.
func (l *resultsFile) add(r result.Record) error {
	text, err := result.AppendRecord(nil, r)
	if err != nil {
		return err
	}
	if _, err := l.file.Write(text); err != nil {
		return fmt.Errorf("record the result of %s, seed %d: %w", r.Scenario, r.Seed, err)
	}
	return nil
}

func (l *resultsFile) close() error { return l.file.Close() }
