package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history/random"
)

// ErrNoFile means that a file-damage fault matches no file that has content.
var ErrNoFile = errors.New("no file with content matches")

// maxListed is the number of changes that the result of DamageFiles describes.
const maxListed = 5

// MatchingFiles returns the sorted paths, relative to dir, of the files that the file-damage
// fault f may hit. It follows no symbolic link. The files may be in use.
func MatchingFiles(dir string, f faults.Fault) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && f.MatchesFile(name) {
			var info fs.FileInfo
			if info, err = e.Info(); err == nil && info.Size() > 0 {
				names = append(names, name)
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err == nil && len(names) == 0 {
		err = fmt.Errorf("%w %q", ErrNoFile, f.Files)
	}
	return names, err
}

// DamageFiles carries out the file-damage fault f in dir, which no process may be using. It
// returns a description of the changes.
func DamageFiles(dir string, f faults.Fault, seed uint64) (string, error) {
	names, err := MatchingFiles(dir, f)
	if err != nil {
		return "", err
	}
	var changes []string
	for draw := random.New(seed, string(f.Kind)); len(names) > 0 && int64(len(changes)) < max(1, f.Count); {
		i := int(draw.Below(int64(len(names))))
		change, err := damageFile(filepath.Join(dir, names[i]), f.Action, draw)
		if err != nil {
			return "", fmt.Errorf("damage %s: %w", names[i], err)
		}
		changes = append(changes, names[i]+" "+change)
		if f.Action == faults.ActionDelete || f.Action == faults.ActionTruncate {
			names = slices.Delete(names, i, i+1)
		}
	}
	if more := len(changes) - maxListed; more > 0 {
		changes = append(changes[:maxListed], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(changes, ", "), nil
}

// damageFile makes one change to a file that is not empty, and describes the change.
func damageFile(path, action string, draw *random.Stream) (change string, err error) {
	if action == faults.ActionDelete {
		return "deleted", os.Remove(path)
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	used, err := usedLength(f)
	if err != nil {
		return "", err
	}
	at := draw.Below(max(1, used))
	switch action {
	case faults.ActionTruncate:
		return fmt.Sprintf("truncated to %d bytes", at), f.Truncate(at)
	case faults.ActionZero:
		at -= at % pageSize
		n, err := f.WriteAt(make([]byte, min(pageSize, used-at)), at)
		return fmt.Sprintf("zeroed from byte %d to %d", at, at+int64(n)), err
	}
	var b [1]byte
	if _, err := f.ReadAt(b[:], at); err != nil {
		return "", err
	}
	b[0] ^= 1 << draw.Below(8)
	_, err = f.WriteAt(b[:], at)
	return fmt.Sprintf("flipped at byte %d", at), err
}

// usedLength returns a file's length without trailing zeros, so that damage does not go to
// space that is only preallocated.
func usedLength(f *os.File) (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	buffer := make([]byte, 16*pageSize)
	for end := info.Size(); end > 0; {
		chunk := buffer[:min(end, int64(len(buffer)))]
		end -= int64(len(chunk))
		if _, err := f.ReadAt(chunk, end); err != nil {
			return 0, err
		}
		if n := len(bytes.TrimRight(chunk, "\x00")); n > 0 {
			return end + int64(n), nil
		}
	}
	return 0, nil
}
