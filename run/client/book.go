package client

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"pestle/history/stream"
	"pestle/scenarios"
	"pestle/workload"
)

// book is a process's state file and history file, open for writing.
type book struct {
	past    []byte // what state held when it was opened
	state   *os.File
	history *stream.Writer
}

// carryOut does effects in their order, and says whether the last was reached.
// After an error the process must end: nothing may follow a line that is
// missing.
func (b *book) carryOut(effects []workload.Effect, c workload.Client) (done bool, err error) {
	if err := supported(effects, c); err != nil {
		return false, err
	}
	for _, e := range effects {
		switch e.Kind {
		case workload.FxState:
			if _, err := b.state.Write(e.Line); err != nil {
				return false, fmt.Errorf("write state: %w", err)
			}
		case workload.FxHistory:
			if _, err := b.history.Append(e.History); err != nil {
				return false, err
			}
		case workload.FxDone:
			return true, nil
		default:
			c.Carry(e)
		}
	}
	return false, nil
}

// supported returns an error if the client cannot carry out one of the effects that are
// meant for it.
func supported(effects []workload.Effect, c workload.Client) error {
	limited, ok := c.(workload.Limited)
	if !ok {
		return nil
	}
	for _, e := range effects {
		if e.Kind == workload.FxState || e.Kind == workload.FxHistory || e.Kind == workload.FxDone {
			continue
		}
		if err := limited.Check(e); err != nil {
			return fmt.Errorf("carry out the plan: %w", err)
		}
	}
	return nil
}

func (b *book) close() {
	// Each line was written when it was due; there is nothing left to fail.
	_ = b.state.Close()
	_ = b.history.Close()
}

// Reconcile rebuilds what the history of a process that is not running lacks
// of its state file. A process does so itself when it starts again; the
// harness calls it in the end for those that did not.
func Reconcile(plan scenarios.Plan, dir, name string) error {
	config, err := plan.Client(name)
	if err != nil {
		return err
	}
	b, _, err := open(dir, name, config)
	if err != nil {
		return err
	}
	b.close()
	return nil
}

// open opens both files of a process, cuts torn last lines off, writes the
// history lines that are missing, and returns the machine that goes on there.
func open(dir, name string, config workload.Config) (*book, workload.Machine, error) {
	if _, _, err := config.Resume(nil, nil); err != nil { // without a past only the plan can be wrong
		return nil, nil, fmt.Errorf("plan: %w", err)
	}
	statePath := filepath.Join(dir, "state", name+".state")
	historyPath := filepath.Join(dir, "history", name+".ndjson")
	for _, path := range []string{statePath, historyPath} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return nil, nil, fmt.Errorf("make the run directory: %w", err)
		}
	}
	events, err := stream.ReadFile(historyPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	state, content, err := openState(statePath)
	if err != nil {
		return nil, nil, err
	}
	m, lacking, err := config.Resume(content, events)
	if err != nil {
		return nil, nil, errors.Join(locate(err, statePath, historyPath), state.Close())
	}
	writer, err := stream.OpenWriter(historyPath, name)
	if err != nil {
		return nil, nil, errors.Join(err, state.Close())
	}
	b := &book{past: content, state: state, history: writer}
	for _, e := range lacking {
		if _, err := writer.Append(e); err != nil {
			b.close()
			return nil, nil, err
		}
	}
	return b, m, nil
}

// openState opens or creates a state file for appending, cuts a torn last line
// off and returns the whole lines.
func openState(path string) (*os.File, []byte, error) {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read state: %w", err)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("open state: %w", err)
	}
	whole := workload.WholeLines(content)
	if whole < len(content) {
		if err := file.Truncate(int64(whole)); err != nil {
			return nil, nil, errors.Join(fmt.Errorf("cut the torn last state line off: %w", err), file.Close())
		}
	}
	return file, content[:whole], nil
}

// locate says in which files the lines of an error are.
func locate(err error, statePath, historyPath string) error {
	var c *workload.Contradiction
	if !errors.As(err, &c) {
		return fmt.Errorf("%s: %w", statePath, err)
	}
	if c.StateLine == 0 {
		return fmt.Errorf("%s:%d: %s", historyPath, c.HistoryLine, c.Text)
	}
	return fmt.Errorf("%s:%d contradicts %s:%d: %s", statePath, c.StateLine, historyPath, c.HistoryLine, c.Text)
}
