package campaign

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/scenarios"
)

// This file checks a finished run for secrets. Logs and histories are hidden as they are written.
// But a broker needs the real values in its configuration, and a process in a container or a
// virtual machine knows only the secrets that it was given.

// hiderOf returns what hides the secrets of a run. A simulated run starts no program that has any.
func hiderOf(plan scenarios.Plan, o Options) *secret.Hider {
	if worlds.IsSimulated(o.World) {
		return nil
	}
	return plan.Hider(append(plan.SecretsOfFiles(), o.secrets...)...)
}

// secretsOf returns the secrets in the files that a run has used.
func secretsOf(paths []string) []secret.Known {
	var finder secret.Finder
	for _, path := range paths {
		finder.SearchUsedFile(path)
	}
	return finder.Known()
}

// withoutSecrets hides the secrets in a run's description. It keeps what identifies the subject, which
// gates compare, even if a variable or a file has the same label or digest.
func withoutSecrets(run reports.Run, hider *secret.Hider) reports.Run {
	hidden := secret.HideIn(hider, run)
	if s := run.Subject; s != nil {
		hidden.Subject.Label, hidden.Subject.Version, hidden.Subject.Parts = s.Label, s.Version, s.Parts
	}
	return hidden
}

// isLeftAlone reports whether a file or directory of a run has no secret, must keep it, or is a
// broker's store, which a replacement could damage.
func isLeftAlone(name string) bool {
	return slices.Contains([]string{rundir.PlanName, rundir.SecretsName, rundir.ImageName, rundir.StateDir}, name) ||
		strings.HasPrefix(name, path.Join(rundir.DataDir, string(faults.Broker)+"-"))
}

// scrubRun hides the secrets in the text files of a run directory.
func scrubRun(dir string, hider *secret.Hider) error {
	if hider.IsEmpty() {
		return nil
	}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case isOutOfReach(err):
			return nil
		case err != nil:
			return err
		case entry.IsDir() && (isLeftAlone(name) || name != "." && isRunDir(filepath.Join(dir, name))):
			return fs.SkipDir
		case isLeftAlone(name) || !entry.Type().IsRegular():
			return nil
		}
		if err := scrubFile(filepath.Join(dir, name), lineHider(name, hider)); !isOutOfReach(err) {
			return err
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("hide the secrets in the run's files: %w", err)
	}
	return nil
}

// isOutOfReach reports whether an error says that a file is gone, or belongs to another user.
func isOutOfReach(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)
}

// isRunDir reports whether a directory holds a run of its own, such as the repeat of a fault.
func isRunDir(dir string) bool {
	_, err := os.Stat(rundir.Plan(dir))
	return err == nil
}

// lineHider returns what hides the secrets in a line of the named file.
func lineHider(name string, hider *secret.Hider) func([]byte) []byte {
	switch extension := filepath.Ext(name); {
	case filepath.Dir(name) == rundir.HistoryDir:
		return func(line []byte) []byte { return stream.HideInLine(line, hider) }
	case extension == ".json" || extension == ".ndjson":
		return hider.JSON
	}
	return func(line []byte) []byte { return []byte(hider.Quoted(string(line))) }
}

// scrubFile replaces a file if it has a secret. It leaves a binary file alone, unless it is a log.
func scrubFile(path string, hide func([]byte) []byte) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	start, _ := bufio.NewReader(file).Peek(512) // a shorter file gives what it has
	if bytes.IndexByte(start, 0) >= 0 && filepath.Ext(path) != ".log" {
		return nil
	}
	if changed, err := copyHidden(io.Discard, file, hide); err != nil || !changed {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	clean, err := os.CreateTemp(filepath.Dir(path), ".hidden-")
	if err != nil {
		return err
	}
	_, err = copyHidden(clean, file, hide)
	if err = errors.Join(err, clean.Chmod(info.Mode().Perm()), clean.Close()); err != nil {
		return errors.Join(err, os.Remove(clean.Name()))
	}
	return os.Rename(clean.Name(), path)
}

// copyHidden copies a file from its start, and reports whether hide has changed a line.
func copyHidden(to io.Writer, from *os.File, hide func([]byte) []byte) (changed bool, err error) {
	if _, err := from.Seek(0, io.SeekStart); err != nil {
		return false, err
	}
	in, out := bufio.NewReader(from), bufio.NewWriter(to)
	for err == nil {
		var line []byte
		line, err = in.ReadBytes('\n')
		hidden := hide(line)
		changed = changed || !bytes.Equal(hidden, line)
		_, _ = out.Write(hidden) // Flush returns the error
	}
	if !errors.Is(err, io.EOF) {
		return changed, err
	}
	return changed, out.Flush()
}
