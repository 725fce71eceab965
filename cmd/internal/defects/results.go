package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"pestle/cmd/internal/cases"
)

// result is what is saved of a cell that has run.
type result struct {
	observation
	Seed uint64        `json:"seed"`
	CPU  time.Duration `json:"cpu"` // of all seeds, without containers
}

// store is the output directory. Each cell has a folder in it.
type store string

func (s store) dirOf(c cell) string { return filepath.Join(string(s), c.row.name+"."+c.way.name) }

func (s store) fileOf(c cell) string { return filepath.Join(s.dirOf(c), "result.json") }

// load returns a cell's saved result, or nil if it has none.
func (s store) load(c cell) (*result, error) {
	var r result
	err := cases.ReadJSON(s.fileOf(c), &r)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return &r, err
}

// run runs a cell with one seed after another, and saves the result that decides it.
func (s store) run(ctx context.Context, c cell, p *programs, first uint64) (result, error) {
	if err := os.RemoveAll(s.dirOf(c)); err != nil {
		return result{}, err
	}
	r, err := c.trySeeds(first, func(seed uint64) (result, error) {
		w := cases.Workspace{Dir: filepath.Join(s.dirOf(c), fmt.Sprint("seed-", seed)), Log: logFile, Env: p.environment()}
		t := &trial{cell: c, Workspace: w, programs: p, seed: seed}
		if err := os.MkdirAll(t.Dir, 0o755); err != nil {
			return result{}, err
		}
		seen, err := c.way.run(t, ctx)
		return result{seen, seed, t.CPU}, err
	})
	if err != nil {
		return r, err
	}
	text, err := json.Marshal(r)
	return r, errors.Join(err, os.WriteFile(s.fileOf(c), text, 0o644))
}

// hasRightResult reports whether a cell has run, and need not run again.
func (s store) hasRightResult(c cell) bool {
	r, err := s.load(c)
	if r == nil || err != nil {
		return false
	}
	got, _ := c.judge(r.observation)
	return got.isRight()
}
