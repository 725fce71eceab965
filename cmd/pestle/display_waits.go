package main

import (
	"fmt"
	"time"

	"pestle/internal/appnote"
	"pestle/run"
)

// This file tells the user what a long wait of the standard faults is for.

// describeWait returns the words that follow "waiting".
func describeWait(w run.Wait) string {
	minutes := func(ns int64) int64 { return int64(time.Duration(ns) / time.Minute) }
	limit := minutes(max(w.Limit, w.Lasted) + int64(time.Minute) - 1)
	return fmt.Sprintf("for %s (%d of up to %d min)", w.For, minutes(w.Lasted), limit)
}

// waitLog picks the waits that get a line of their own. A service with a lease of two minutes has
// such a wait after every crash, and a line for each would hide the one that lasts an hour.
type waitLog struct {
	current   run.Wait
	mentioned bool                   // the current wait has had its line
	longest   map[appnote.Wait]int64 // the longest finished wait of each kind
}

// isNews takes the wait in progress, which may be zero. It reports true once for a wait that is the first of
// its kind, or has lasted twice as long as any before it.
func (l *waitLog) isNews(w run.Wait) bool {
	if w.Began != l.current.Began || w.Kind != l.current.Kind {
		if l.longest == nil {
			l.longest = map[appnote.Wait]int64{}
		}
		l.longest[l.current.Kind] = max(l.longest[l.current.Kind], l.current.Lasted)
		l.mentioned = false
	}
	l.current = w
	if w.For == "" || l.mentioned || w.Lasted < 2*l.longest[w.Kind] {
		return false
	}
	l.mentioned = true
	return true
}
