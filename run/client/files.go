package client

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"pestle/history/stream"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/scenarios"
	"pestle/workload"
)

// clientFiles holds a client process's state file and history file, open for writing.
type clientFiles struct {
	past    []byte // content of the state file when it was opened
	state   *os.File
	history *stream.Writer
}

// execute performs the workload's file writes and client calls in order, and reports
// whether the workload has finished. After an error the process must exit, so that its
// files have no gaps.
func (b *clientFiles) execute(effects []workload.Effect, c workload.Client) (done bool, err error) {
	if err := supported(effects, c); err != nil {
		return false, err
	}
	for _, e := range effects {
		switch e.Kind {
		case workload.FxState:
			if _, err := b.state.Write(e.Line); err != nil {
				return false, fmt.Errorf("write the state file: %w", err)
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

// supported returns an error if client c does not support one of the actions that the
// workload requests of it, such as a requeue.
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
			return fmt.Errorf("the client cannot run this plan: %w", err)
		}
	}
	return nil
}

func (b *clientFiles) close() {
	// Writes are unbuffered, so a failed Close loses nothing.
	_ = b.state.Close()
	_ = b.history.Close()
}

// Reconcile completes a stopped client's history from its state file. A kill can come
// between the writes to the two files. A client does this itself when it restarts; the
// harness calls Reconcile for those that did not.
func Reconcile(plan scenarios.Plan, dir, name string) error {
	config, err := plan.Client(name)
	if err != nil {
		return err
	}
	b, _, err := open(dir, name, config, nil)
	if err != nil {
		return err
	}
	b.close()
	return nil
}

// open opens a process's state and history files, truncates torn last lines and appends any
// missing history lines. It returns the files and the workload machine resumed from them.
func open(dir, name string, config workload.Config, secrets *secret.Hider) (*clientFiles, workload.Machine, error) {
	if _, _, err := config.Resume(nil, nil); err != nil { // with no state or history, an error can only come from the plan
		return nil, nil, fmt.Errorf("plan: %w", err)
	}
	statePath := rundir.State(dir, name)
	historyPath := rundir.History(dir, name)
	for _, path := range []string{statePath, historyPath} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return nil, nil, fmt.Errorf("create the run directory: %w", err)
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
	writer.Secrets = secrets
	b := &clientFiles{past: content, state: state, history: writer}
	for _, e := range lacking {
		if _, err := writer.Append(e); err != nil {
			b.close()
			return nil, nil, err
		}
	}
	return b, m, nil
}

// openState opens or creates a state file for appending, truncates a torn last line and
// returns the complete lines.
func openState(path string) (*os.File, []byte, error) {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read the state file: %w", err)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, nil, fmt.Errorf("open the state file: %w", err)
	}
	whole := workload.WholeLines(content)
	if whole < len(content) {
		if err := file.Truncate(int64(whole)); err != nil {
			return nil, nil, errors.Join(fmt.Errorf("truncate the state file's incomplete last line: %w", err), file.Close())
		}
	}
	return file, content[:whole], nil
}

// locate adds the file paths and line numbers to an error from Resume.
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
