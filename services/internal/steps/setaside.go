package steps

import (
	"bytes"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
	"pestle/internal/failed"
	"pestle/services/internal/setaside"
)

// This file notices signs that a service puts an input into a dead-letter queue or a list of failed jobs.
// A sign says where to look for the input, and excuses nothing.
//
// No protocol says so. The sign is a phrase such as "status failed" that the service never wrote while
// all went well. Logs and error reports have such phrases too, so it counts only in a write to a place
// that inputs come from, or in the name of a file that gets the input. The write must name the input or
// its job, which a counter of failures does not. A failed attempt that is followed by another does not count,
// and neither does a write that the peer refuses.

// refusal matches an error reply in the common protocols of queues and databases.
var refusal = regexp.MustCompile(`^HTTP/1\.[01] [45]|(^|\r\n)-[A-Z]{3,} |SERROR\x00|^ERROR|#[0-9A-Z]{5}[A-Z][a-z]|NOT_FOUND|NO_ROUTE|ACCESS_REFUSED`)

// failureCounter matches the name of a count of failures, such as failed_attempts.
var failureCounter = regexp.MustCompile(`(?i)fail(ed|ure)s?[a-z_]*(attempts|count|total)`)

// failurePhrases returns the words of a text that speak of a failure, each with the word before it.
func failurePhrases(text []byte) (phrases []string) {
	const shortestWord = 3                   // binary data is full of shorter ones
	if bytes.Contains(text, []byte("ail")) { // the expression is slow, and most writes do not need it
		text = failureCounter.ReplaceAll(text, nil)
	}
	previous := ""
	for token := range bytes.FieldsFuncSeq(text, func(r rune) bool { return !isLetter(r) && !isDigit(r) }) {
		if len(token) < shortestWord || bytes.ContainsFunc(token, isDigit) || isHex(token) && !isFailureWord(token) {
			continue
		}
		if isFailureWord(token) {
			phrases = append(phrases, strings.TrimSpace(previous+" "+string(token)))
		}
		previous = string(token)
	}
	return phrases
}

// isHex reports whether a token may be a part of a random id.
func isHex(token []byte) bool { return len(bytes.Trim(token, "abcdef")) == 0 }

func isFailureWord(token []byte) bool { return failed.IsWord(string(token)) }

type placedPhrase struct {
	place  place
	phrase string
}

// asides finds the inputs that are set aside.
type asides struct {
	usual   map[placedPhrase]bool // the phrases that were written before the first fault
	sources map[place]bool        // the places from which inputs have been read
	jobs    map[string]string     // the input that was read together with a job's id, or "" if several were
	found   map[string]setaside.Sign
	pending map[channel]string // by connection, the input that a write without a reply has set aside
}

func newAsides() *asides {
	return &asides{
		usual: map[placedPhrase]bool{}, sources: map[place]bool{}, jobs: map[string]string{},
		found: map[string]setaside.Sign{}, pending: map[channel]string{},
	}
}

// observe takes the next call, and reports whether it sets an input aside. learning says that no fault
// has been injected yet.
func (a *asides) observe(c *call, learning bool) bool {
	if c.Op == tracer.Read && c.Medium == tracer.Outgoing {
		a.checkReply(c)
	}
	if c.Op == tracer.Read && c.Medium == tracer.Outgoing && len(c.ids) > 0 {
		a.sources[c.place] = true
		for _, id := range c.ids {
			delete(a.found, id)
		}
		a.addJobs(c)
	}
	phrases := c.failurePhrases
	sign := setaside.Sign{Instance: c.life.instance, Where: c.place.name}
	if c.Medium == tracer.File && len(c.ids) == 1 {
		sign.Path = c.Target
		sign.Where = "the file " + filepath.Base(c.Target)
		phrases = failurePhrases([]byte(filepath.Base(c.Target)))
	} else if !a.sources[c.place] && !learning {
		return false
	}
	if len(phrases) == 0 {
		return false
	}
	input := a.inputOf(c)
	for _, phrase := range phrases {
		placed := placedPhrase{c.place, phrase}
		if learning {
			a.usual[placed] = true
		} else if !a.usual[placed] && input != "" {
			sign.Input = input
			a.found[input] = sign
			if c.Medium == tracer.Outgoing {
				a.pending[c.connection()] = input
			}
			return true
		}
	}
	return false
}

// checkReply forgets that an input was set aside if the reply to that write is an error.
func (a *asides) checkReply(c *call) {
	input, awaited := a.pending[c.connection()]
	delete(a.pending, c.connection())
	if awaited && refusal.Match(c.Data) {
		delete(a.found, input)
	}
}

// jobID matches what may be a UUID or a similar random id.
var jobID = regexp.MustCompile(`[0-9A-Za-z-]{20,}`)

// addJobs records the ids of the jobs that a read has delivered.
func (a *asides) addJobs(c *call) {
	for _, job := range jobID.FindAllString(string(c.Data), -1) {
		input, known := a.jobs[job]
		if len(c.ids) > 1 || known && input != c.ids[0] {
			a.jobs[job] = ""
		} else {
			a.jobs[job] = c.ids[0]
		}
	}
}

// inputOf returns the one input that a write names, or whose job it names, or "".
func (a *asides) inputOf(c *call) string {
	if len(c.ids) == 1 {
		return c.ids[0]
	}
	for _, job := range jobID.FindAllString(string(c.Data), -1) {
		if input := a.jobs[job]; input != "" && len(c.ids) == 0 {
			return input
		}
	}
	return ""
}

// Trace returns what the calls so far say about dead letters. It has no sign for an input that has been
// read again since.
func (w *Watcher) Trace() setaside.Trace {
	w.mu.Lock()
	defer w.mu.Unlock()
	trace := setaside.Trace{Routes: slices.Sorted(maps.Keys(w.routes.names)), Delivered: maps.Clone(w.routes.delivered)}
	for _, input := range slices.Sorted(maps.Keys(w.asides.found)) {
		trace.Signs = append(trace.Signs, w.asides.found[input])
	}
	return trace
}

// SetAside returns the signs as notes, without a Sample. No run records them, because they prove nothing.
// Programs can reach this method through driver.Layout.Follow.
func (w *Watcher) SetAside() (notes []appnote.SetAside) {
	for _, sign := range w.Trace().Signs {
		notes = append(notes, appnote.SetAside{Instance: sign.Instance, Input: sign.Input, Where: sign.Where})
	}
	return notes
}
