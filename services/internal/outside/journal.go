package outside

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"pestle/services"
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
	Method  string // services.MailMethod for a mail
	Host    string // in lower case, without a port
	Path    string // decoded, without the query; "" for a mail
	Text    string // the decoded URL, headers and body, on one line; it can have secrets
	Key     string // its idempotency key, or ""
}

// operation is what all calls with one idempotency key do once.
type operation struct{ method, host, path, key string }

// firstCall is what is remembered of an operation.
type firstCall struct {
	keyTerms
	id string
	at time.Time
}

type journal struct {
	mu       sync.Mutex
	calls    []Call
	kept     int                             // the size of their texts
	listings map[services.CallPattern][]byte // for each of Options.Effects
	issued   int                             // the number of ids
	first    map[operation]firstCall
}

// record adds a call, and returns the id for its response. A repeat of an operation gets the first
// call's id, and is no further effect. It is not accepted if its parameters have changed.
func (j *journal) record(c Call, terms keyTerms) (id string, accepted bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.kept < maxKept {
		j.kept += len(c.Text)
		j.calls = append(j.calls, c)
	}
	op := operation{c.Method, c.Host, c.Path, c.Key}
	if earlier, known := j.first[op]; known && time.Since(earlier.at) < earlier.life {
		return earlier.id, earlier.parameters == terms.parameters
	}
	j.issued++
	id = fmt.Sprintf("out%06d", j.issued) // one word, which looks like no input's id
	if j.first == nil {
		j.first = map[operation]firstCall{}
	}
	if c.Key != "" {
		j.first[op] = firstCall{terms, id, time.Now()}
	}
	for pattern, listing := range j.listings {
		if pattern.Matches(c.Method, c.Host, c.Path) {
			j.listings[pattern] = append(listing, c.Text+"\n"...)
		}
	}
	return id, true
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

// Effects returns the text of each call that one of Options.Effects selects on a line of its own, oldest
// first. It omits the repeats of a remembered idempotency key. The caller must not change the result.
func (s *StandIn) Effects(pattern services.CallPattern) []byte {
	if s == nil {
		return nil
	}
	s.journal.mu.Lock()
	defer s.journal.mu.Unlock()
	return slices.Clip(s.journal.listings[pattern])
}

// oneLine joins texts with single spaces, which also replace their control characters.
func oneLine(texts ...string) string {
	separates := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(strings.Join(texts, " "), " "), separates), " ")
}
