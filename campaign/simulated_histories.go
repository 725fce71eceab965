package campaign

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/history"
	"pestle/internal/rundir"
)

// incompleteName is the file that marks the histories of a simulated run until they are whole. Each is written
// through a buffer of its own, so those of a run that was cut off end at different times.
const incompleteName = "history.incomplete"

const incompleteHistory = "the history is incomplete, because the simulated run was cut off while it was saved; replay the run"

func isIncomplete(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, incompleteName))
	return err == nil
}

// historyFiles writes the histories of a simulated run while it runs. Its keys are the processes.
type historyFiles map[string]historyFile

type historyFile struct {
	*bufio.Writer
	file *os.File
}

func createHistoryFiles(dir string, processes []string) (historyFiles, error) {
	if err := writeFile(filepath.Join(dir, incompleteName), nil); err != nil {
		return nil, err
	}
	files := historyFiles{}
	for _, name := range processes {
		path := rundir.History(dir, name)
		var f *os.File
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if err == nil {
			f, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("save the simulated run: %w", err), files.close())
		}
		files[name] = historyFile{bufio.NewWriterSize(f, 64<<10), f}
	}
	return files, nil
}

func (files historyFiles) write(e *history.Event) error {
	f := files[e.Src]
	if _, err := f.Write(history.AppendLine(f.AvailableBuffer(), *e)); err != nil {
		return fmt.Errorf("save the simulated run: %w", err)
	}
	return nil
}

func (files historyFiles) close() (failure error) {
	for _, f := range files {
		if err := errors.Join(f.Flush(), f.file.Close()); err != nil {
			failure = fmt.Errorf("save the simulated run: %w", err)
		}
	}
	return failure
}

// complete closes the files of a run in dir, and removes their mark if they are whole.
func (files historyFiles) complete(dir string) error {
	if err := files.close(); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dir, incompleteName))
}
