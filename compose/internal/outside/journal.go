package outside

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"pestle/scenarios"
)

// This file records the calls.

const (
	// maxBody is the number of bytes of a body or a mail that are searched for ids.
	maxBody = 1 << 20
	// maxKept is the size of all texts from which Calls omits further calls. Effects omits none.
	maxKept = 64 << 20
)

// Call is one HTTP request or one mail.
type Call struct {
	Service string // the service that made it, or "" for a client of Pestle's
	Method  string // scenarios.MailMethod for a mail
	Host    string // in lower case, without a port
	Path    string // decoded, without the query; "" for a mail
	Text    string // the decoded URL, headers and body, on one line; it can have secrets
	Key     string // its idempotency key, or ""
}

// operation is what all calls with one idempotency key do once.
type operation struct{ method, host, path, key string }

type journal struct {
	effects scenarios.CallPattern

	mu      sync.Mutex
	calls   []Call
	kept    int // the size of their texts
	listing []byte
	issued  int                  // the number of ids
	ids     map[operation]string // the id that each has got
}

// record adds a call, and returns the id for its response. A repeat of an operation gets the first
// call's id, and is no further effect.
func (j *journal) record(c Call) (id string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.kept < maxKept {
		j.kept += len(c.Text)
		j.calls = append(j.calls, c)
	}
	op := operation{c.Method, c.Host, c.Path, c.Key}
	if earlier, repeats := j.ids[op]; repeats {
		return earlier
	}
	j.issued++
	id = fmt.Sprintf("out%06d", j.issued) // one word, which looks like no input's id
	if j.ids == nil {
		j.ids = map[operation]string{}
	}
	if c.Key != "" {
		j.ids[op] = id
	}
	if j.effects.Matches(c.Method, c.Host, c.Path) {
		j.listing = append(j.listing, c.Text+"\n"...)
	}
	return id
}

// Calls returns the calls so far, oldest first, including those that repeat an idempotency key.
func (s *StandIn) Calls() []Call {
	if s == nil {
		return nil
	}
	s.journal.mu.Lock()
	defer s.journal.mu.Unlock()
	return slices.Clone(s.journal.calls)
}

// Effects returns the text of each call that Options.Effects selects on a line of its own, oldest
// first. Of the calls with one idempotency key it has the first. The caller must not change the result.
func (s *StandIn) Effects() []byte {
	if s == nil {
		return nil
	}
	s.journal.mu.Lock()
	defer s.journal.mu.Unlock()
	return slices.Clip(s.journal.listing)
}

// oneLine joins texts with single spaces, which also replace their control characters.
func oneLine(texts ...string) string {
	separates := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(strings.Join(texts, " "), " "), separates), " ")
}
