package steps

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/appnote"
	"pestle/run/internal/tracer"
)

// This file notices that a service puts an input into a dead-letter queue or a list of failed jobs.
// No protocol says so. The sign is a word such as "failed" that the service never wrote while all
// went well. Logs and error reports have such words too, so it counts only in a write to the place
// where the inputs come from, or in the name of a file that gets the input.

// failureWords returns the words of a text that speak of a failure, in lower case.
func failureWords(text []byte) (words []string) {
	for token := range bytes.FieldsFuncSeq(text, func(r rune) bool { return !isLetter(r) }) {
		if word := strings.ToLower(string(token)); isFailureWord(word) && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}

func isFailureWord(word string) bool {
	switch word {
	case "dead", "dlq", "dlx", "dlt", "poison", "discarded", "parked":
		return true
	}
	return strings.HasPrefix(word, "failed") || strings.HasPrefix(word, "failure") || strings.HasPrefix(word, "deadletter")
}

type placedWord struct {
	place place
	word  string
}

// asides finds the inputs that are set aside.
type asides struct {
	usual   map[placedWord]bool // the words that were written before the first fault
	sources map[place]bool      // the places from which inputs have been read
	latest  map[channel]string  // the input that each thread, and under the id 0 each life, has named last
	noted   map[string]bool
}

func newAsides() *asides {
	return &asides{usual: map[placedWord]bool{}, sources: map[place]bool{}, latest: map[channel]string{}, noted: map[string]bool{}}
}

// observe takes the next call, and returns a note if it sets an input aside, or nil. learning says that
// no fault has been injected yet.
func (a *asides) observe(c *call, learning bool) appnote.Note {
	if len(c.ids) == 1 && !c.Paged {
		a.latest[c.thread()] = c.ids[0]
		a.latest[channel{life: c.life}] = c.ids[0]
	}
	if c.Op == tracer.Read && c.Medium == tracer.Outgoing && len(c.ids) > 0 {
		a.sources[c.place] = true
	}
	words, where := c.failureWords, c.place.name
	if c.Medium == tracer.File && len(c.ids) == 1 {
		where = "the file " + filepath.Base(c.Target)
		words = failureWords([]byte(filepath.Base(c.Target)))
	} else if !a.sources[c.place] && !learning {
		return nil
	}
	for _, word := range words {
		placed := placedWord{c.place, word}
		a.usual[placed] = a.usual[placed] || learning
		input := a.inputOf(c)
		if !a.usual[placed] && input != "" && !a.noted[input] {
			a.noted[input] = true
			return appnote.SetAside{Instance: c.life.instance, Input: input, Where: where, Sample: word}
		}
	}
	return nil
}

// inputOf returns the one input that a write is about, or "".
func (a *asides) inputOf(c *call) string {
	if len(c.ids) > 1 {
		return ""
	}
	if input := a.latest[c.thread()]; input != "" {
		return input
	}
	return a.latest[channel{life: c.life}]
}
