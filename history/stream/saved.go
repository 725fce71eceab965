package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/rundir"
)

// Place identifies a line in a file. Lines are numbered from 1.
type Place struct {
	Path string
	Line int
}

func (p Place) String() string { return fmt.Sprintf("%s:%d", p.Path, p.Line) }

// Saved is a history that is no longer written. Its files may have been saved by an
// editor or written by another program: byte order marks, line endings, blank lines
// and a missing final newline make no difference.
type Saved struct {
	stopped func() error // returns why a walk must end, if it must; may be nil
	paths   []string
	ofRun   bool
	at      Place
	torn    []Place
}

// OpenFile returns the history in one file, whose lines are in merged order.
func OpenFile(path string) (*Saved, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("read history: %s is not a regular file; a history is read more than once, so save it to a file first", path)
	}
	return &Saved{paths: []string{path}}, nil
}

// ErrNone means that a directory has no history: it is not a run directory, or the
// run ended before its first line.
var ErrNone = errors.New("no history/*.ndjson files found")

// OpenRun returns the history in the files history/*.ndjson of a run directory. The
// error is ErrNone when there is no such file.
func OpenRun(run string) (*Saved, error) {
	dir := filepath.Join(run, rundir.HistoryDir)
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read histories of %s: %w", run, err)
	}
	s := &Saved{ofRun: true}
	for _, e := range entries {
		// Archives made on macOS add a binary ._NAME beside each file.
		if strings.HasSuffix(e.Name(), ".ndjson") && !strings.HasPrefix(e.Name(), "._") {
			s.paths = append(s.paths, filepath.Join(dir, e.Name()))
		}
	}
	if len(s.paths) == 0 {
		return nil, fmt.Errorf("read histories of %s: %w: name a run directory", run, ErrNone)
	}
	return s, nil
}

// ReadDir returns the events of a run directory, in the order of Saved.Walk.
func ReadDir(run string) (merged []history.Event, err error) {
	err = Walk(run, func(e *history.Event) error {
		merged = append(merged, *e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return merged, nil
}

// Walk is OpenRun followed by Saved.Walk.
func Walk(run string, do func(*history.Event) error) error {
	s, err := OpenRun(run)
	if err != nil {
		return err
	}
	return s.Walk(do)
}

// Place returns the file and line of the event that Walk most recently passed to its
// callback.
func (s *Saved) Place() Place { return s.at }

// Torn returns the locations of the truncated final lines that the latest Walk skipped.
func (s *Saved) Torn() []Place { return s.torn }

// Walk passes every event to the callback, in the order of history.Event.Before, and stops
// at the callback's first error. It holds only the next few events of each file in memory.
// A damaged line is an error that names the file and line, unless it is a torn last line:
// see Torn.
func (s *Saved) Walk(do func(*history.Event) error) error {
	s.torn = nil
	stop := make(chan struct{})
	defer close(stop)
	var sources []*source // Files that still have events.
	for _, path := range s.paths {
		from := &source{path: path, batches: readAhead(path, s.ofRun, stop)}
		if err := s.refill(from); err != nil {
			return err
		}
		if len(from.events) > 0 {
			sources = append(sources, from)
		}
	}
	for events := 0; len(sources) > 0; events++ {
		if events%1024 == 0 && s.stopped != nil && s.stopped() != nil {
			return s.stopped()
		}
		first := 0
		for i, from := range sources {
			if t := sources[first].t; from.t < t || from.t == t && from.events[0].Before(&sources[first].events[0]) {
				first = i
			}
		}
		from := sources[first]
		s.at = Place{from.path, from.lines[0]}
		if err := do(&from.events[0]); err != nil {
			return err
		}
		from.events, from.lines = from.events[1:], from.lines[1:]
		if err := s.refill(from); err != nil {
			return err
		}
		if len(from.events) == 0 {
			sources = slices.Delete(sources, first, first+1)
		}
	}
	return nil
}

// source is one file of a Walk.
type source struct {
	path    string
	batches <-chan batch
	batch
	t int64 // Time of the first event, copied here because reading the events parsed on another CPU misses the cache.
}

// refill fetches a file's next batch of events if the current one is used up. No events
// remain only at the end of the file.
func (s *Saved) refill(from *source) error {
	if len(from.events) == 0 {
		from.batch = <-from.batches
		if from.err != nil {
			return from.err
		}
		if from.torn > 0 {
			s.torn = append(s.torn, Place{from.path, from.torn})
		}
	}
	if len(from.events) > 0 {
		from.t = from.events[0].T
	}
	return nil
}

// StopWith makes every walk end when ctx does, with its cause as the error.
func (s *Saved) StopWith(ctx context.Context) { s.stopped = func() error { return context.Cause(ctx) } }
