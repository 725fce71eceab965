package main

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// tries is the number of seeds that a cell gets while it is inconclusive, as on a busy machine.
const tries = 2

// result is what is saved of a cell that has run.
type result struct {
	observation
	Seed uint64        `json:"seed"`
	CPU  time.Duration `json:"cpu"` // of all tries, without containers
}

// store is the output directory. Each cell has a folder in it.
type store string

func (s store) dirOf(c cell) string { return filepath.Join(string(s), c.row.name+"."+c.way.name) }

func (s store) fileOf(c cell) string { return filepath.Join(s.dirOf(c), "result.json") }

// load returns a cell's saved result, or nil if it has none.
func (s store) load(c cell) (*result, error) {
	var r result
	err := readJSON(s.fileOf(c), &r)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return &r, err
}

// run runs a cell and saves its result.
func (s store) run(ctx context.Context, c cell, p *programs, seed uint64) (r result, err error) {
	for try := range uint64(tries) {
		t := &trial{cell: c, programs: p, dir: s.dirOf(c), seed: seed + try, env: p.environment()}
		if err := errors.Join(os.RemoveAll(t.dir), os.MkdirAll(t.dir, 0o755)); err != nil {
			return r, err
		}
		r.observation, err = c.way.run(t, ctx)
		if err != nil {
			return r, err
		}
		r.Seed, r.CPU = t.seed, r.CPU+t.cpu
		if got, _ := c.judge(r.observation); got != inconclusive {
			break
		}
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
