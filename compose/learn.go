package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/compose/internal/draft"
	"pestle/internal/rundir"
	"pestle/scenarios"
	"pestle/services/learn"
)

// This file is the launcher's side of pestle init --example.

// pathName is the file in which the harness leaves the path that it has seen.
const pathName = "path.json"

// Learn starts a private copy of a project, follows an example through it, and returns the scenario that
// tests what it has seen. The last of the examples is the input, and any others prepare it. Of the Launch,
// it uses the Options and the Version.
func (l Launch) Learn(ctx context.Context, project scenarios.Compose, broker string, examples []string) (*draft.Draft, error) {
	example, err := learn.ParseExample(examples, os.ReadFile)
	if err != nil {
		return nil, err
	}
	lesson, err := draft.NewLesson(ctx, project, broker, example)
	if err != nil {
		return nil, err
	}
	l.Plan = lesson.Plan
	l.lesson = &lesson.Task
	l.lesson.Program = programPath
	l.Dir, err = os.MkdirTemp("", "pestle-init-")
	if err != nil {
		return nil, fmt.Errorf("create a directory for the logs: %w", err)
	}
	var path learn.Path
	out, _, err := l.Run(ctx)
	if out.Interrupted || ctx.Err() != nil {
		return nil, errors.Join(errors.New("interrupted, so no scenario was written"), os.RemoveAll(l.Dir))
	}
	if err == nil {
		err = readJSON(filepath.Join(l.Dir, pathName), &path)
	}
	if err != nil && os.Remove(l.Dir) != nil { // it is not empty
		return nil, fmt.Errorf("%w\n  The logs of the services are in %s", err, filepath.Join(l.Dir, rundir.LogsDir))
	}
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(l.Dir); err != nil {
		return nil, err
	}
	return lesson.Draft(path)
}
