// Package setaside decides whether an input without an effect has been set aside as failed. It does
// no I/O, and never excuses an input because of a name or a word alone.
//
//	evidence := setaside.Evidence{Input: spec.Input, Topic: topic, Trace: watcher.Trace()}
//	evidence.Found, err = locator.Locate(ctx, node, idsIn)
//	evidence.Searched = []string{"Redis"}
//	notes := evidence.Judge()
//
// An input is set aside if a copy of it has been read back from a place for failed work, which the
// service neither takes inputs from nor fills while all goes well.
package setaside

import (
	"regexp"
	"slices"
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/failed"
	"pestle/workload"
)

// Sign is a write that looked as if it set an input aside.
type Sign struct {
	Instance, Input string
	Where           string // the peer's name, or a noun phrase for the file
	Path            string // the file, or ""
}

// Trace is what the tracers have seen. It is empty without them.
type Trace struct {
	Signs     []Sign
	Routes    []string            // the names that sound like failure, but lie on the usual way of an input
	Delivered map[string][]string // by input, the data of the first reads that named it
}

// Evidence is all that is known about the inputs without an effect.
type Evidence struct {
	Trace
	Input    workload.Input
	Topic    string     // the topic that gets the inputs
	Healthy  string     // the first input that had its effect, or ""
	Partial  []string   // the inputs that have some of their effects, which may look like entries of a queue
	Found    []Location // the places of those inputs, and of Healthy
	Searched []string   // the peers and files that were read in full, as in Sign.Where
	Listed   bool       // the scenario lists the dead letters, which settles every doubt
}

// Judge returns a note for each place that has an input, or may have it.
func (e Evidence) Judge() (notes []appnote.Located) {
	for _, l := range e.Found {
		if slices.Contains(e.Partial, l.Input) && e.hasHealthy(l) { // it is an effect, or as common as one
			continue
		}
		note := appnote.Located{Input: l.Input, Where: l.Where, As: e.keeping(l)}
		if note.As == appnote.Unread {
			note.Where = "a record of unknown form in " + l.Where
		}
		if l.Input != e.Healthy && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	for _, sign := range e.Signs {
		if !e.Listed && !slices.Contains(e.Searched, sign.Where) {
			notes = append(notes, appnote.Located{Input: sign.Input, Where: sign.Where, As: appnote.Unread})
		}
	}
	return notes
}

// Queued returns the inputs that are in a queue. A place that has the healthy input is a list of effects instead.
func (e Evidence) Queued() (ids []string) {
	keepsFinished := map[string]bool{}
	for _, l := range e.Found {
		keepsFinished[l.Where] = keepsFinished[l.Where] || l.Input == e.Healthy
	}
	for _, l := range e.Found {
		if (l.Queued || l.InQueue) && !keepsFinished[l.Where] {
			ids = append(ids, l.Input)
		}
	}
	return ids
}

func (e Evidence) keeping(l Location) appnote.Keeping {
	switch {
	case l.Queued:
		return appnote.Queued
	case !l.Failed:
		return appnote.Recorded
	case l.Name == "":
		return appnote.Failed
	case e.isRoute(l) && l.InQueue:
		return appnote.Queued
	case e.isRoute(l):
		return appnote.Recorded
	}
	input := e.original(l.Input)
	switch {
	case input.isCopiedIn(l.Record):
		return appnote.Failed
	case input.isFieldOf(l.Record) && !e.Listed:
		return appnote.Unread
	}
	return appnote.Recorded
}

// hasHealthy reports whether the place of a location also has the input that is known to be done.
func (e Evidence) hasHealthy(l Location) bool {
	return slices.ContainsFunc(e.Found, func(o Location) bool { return o.Input == e.Healthy && o.Where == l.Where })
}

// varyingPart matches the number or id of a job in a name.
var varyingPart = regexp.MustCompile(`[0-9a-f-]{8,}|[0-9]+`)

// isRoute reports whether a place also gets inputs that have not failed, or owes its name to one that
// does, as payment.failed:processing may.
func (e Evidence) isRoute(l Location) bool {
	if e.hasHealthy(l) {
		return true
	}
	name := varyingPart.ReplaceAllString(l.Name, "0")
	explainsName := func(route string) bool {
		route = varyingPart.ReplaceAllString(route, "0")
		return failed.IsPlace(route) && !failed.IsPlace(strings.Replace(name, route, " ", 1))
	}
	return explainsName(e.Topic) || slices.ContainsFunc(e.Routes, func(route string) bool {
		isCompound := strings.ContainsAny(route, ".:_-") // a single word may be a field of the input
		return route == l.Name || isCompound && explainsName(route)
	})
}
