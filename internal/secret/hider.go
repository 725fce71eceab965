package secret

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Known is a secret that has been learned.
type Known struct {
	Value  string
	Before string // The name, flag or user that marked it, or "".

	Unmarked bool `json:",omitempty"` // It only looks random, and Before is an ordinary name.
}

// Hider replaces known secrets. A nil Hider knows none. It is safe for concurrent use.
//
// Programs read what it returns, so it must not damage a message's id or a status. The less
// distinctive a secret is, the more context it needs:
//
//	secret                                 is replaced
//	hunter2, correct-horse-battery         everywhere
//	swordfish, top-secret                  in quoted text
//	sesame, abc, 4711                      in quoted text, as a whole word
//	200, or a public word such as "guest"  after the name or flag that marked it
type Hider struct {
	distinctive []string        // in each spelling
	escaped     []escapedSecret // the distinctive ones that have punctuation
	tokens      []string        // the distinctive ones whose start is hidden too
	unusual     []string        // in each spelling
	ordinary    []string        // in each spelling
	marked      []markedSecret
}

// markedSecret is a secret with the pattern that finds it after its mark.
type markedSecret struct {
	Known
	pattern *regexp.Regexp
}

const (
	minWord        = 3  // a shorter secret is hidden only where it is marked
	minDistinctive = 6  // a shorter secret, or start of one, occurs in other text by chance
	minUnusual     = 8  // a shorter word is often part of a longer one
	minPhrase      = 16 // a shorter phrase of plain words may be one of Pestle's own
	minPrefix      = 16 // a shorter start of a token may name only its kind, as sk_live_ does

	// commonWords has the default passwords of servers, and the words by which Pestle reads a log.
	commonWords = "the and not for ack fin true false none null required password secret token admin guest root test user postgres mysql redis rabbitmq " +
		"pestle panic fatal error goroutine tracer failed this broker feels fault file that holds messages exit status signal killed"
)

var (
	plainWords = regexp.MustCompile(`^([a-z]+|[0-9]+)([ _:.-]+([a-z]+|[0-9]+))*$`)
	statusCode = regexp.MustCompile(`^\d{3}$`)
	messageID  = regexp.MustCompile(`^producer-\d+-\d+$`)
	// partOfID matches what may occur in the id of a message, in any of its forms.
	partOfID = regexp.MustCompile(`^(p?r?o?d?u?c?e?r-)?[0-9a-f-]*$`)
	// endsEscape matches text whose last letter or digit belongs to an escape, and not to a word.
	endsEscape = regexp.MustCompile(`(\\[nrt]|\\u[[:xdigit:]]{4}|%[[:xdigit:]]{2}|\x1b\[[\d;]*m)$`)
)

// IsDistinctive reports whether a value is unlikely to occur in a text by chance.
func IsDistinctive(value string) bool {
	return len(value) >= minPhrase || len(value) >= minDistinctive && !plainWords.MatchString(value)
}

// NewHider returns a Hider for some secrets. public is text that is published anyway. To replace a
// secret that occurs in it, such as the name of a topic, would reveal that secret.
func NewHider(secrets []Known, public string) *Hider {
	h := &Hider{}
	public = commonWords + " " + public
	for _, k := range secrets {
		isNew := !slices.ContainsFunc(h.marked, func(m markedSecret) bool { return m.Known == k })
		if isNew && k.Before != "" && strings.TrimSpace(k.Value) != "" {
			h.marked = append(h.marked, markedSecret{k, k.pattern()})
		}
		for line := range strings.Lines(k.Value) { // programs print a key line by line
			line = strings.TrimSpace(line)
			h.add(line, public)
			if plain, err := url.PathUnescape(line); err == nil && plain != line {
				h.add(plain, public)
			}
		}
	}
	h.distinctive = longestFirst(h.distinctive)
	h.unusual = longestFirst(h.unusual)
	h.ordinary = longestFirst(h.ordinary)
	return h
}

func (h *Hider) add(value, public string) {
	switch {
	case len(value) < minWord, statusCode.MatchString(value), strings.Contains(Hidden, value), messageID.MatchString(value), HasReference(value):
	case IsDistinctive(value):
		if !strings.Contains(public, value) && !slices.Contains(h.distinctive, value) {
			h.addDistinctive(value)
			h.addToken(value, public)
		}
	case len(value) >= minUnusual && !partOfID.MatchString(value+"-") && !strings.Contains(public, value):
		h.unusual = slices.Concat(h.unusual, spellings(value), inBase64(value))
	case len(occurrences(public, value, isInWord)) == 0:
		h.ordinary = append(h.ordinary, spellings(value)...)
	}
}

func (h *Hider) addDistinctive(value string) {
	h.distinctive = slices.Concat(h.distinctive, spellings(value), inBase64(value))
	if e, needed := newEscapedSecret(value); needed {
		h.escaped = append(h.escaped, e)
	}
}

// addToken makes h hide a long start of a generated secret, which programs log to identify it.
func (h *Hider) addToken(value, public string) {
	if len(value) <= minPrefix || !looksGenerated(value) {
		return
	}
	if start := value[:minPrefix]; looksGenerated(start) && !strings.Contains(public, start) {
		h.tokens = append(h.tokens, value)
	}
}

// IsEmpty reports whether h changes no text.
func (h *Hider) IsEmpty() bool {
	return h == nil || len(h.distinctive)+len(h.unusual)+len(h.ordinary)+len(h.marked) == 0
}

// mayBeIn reports whether text has a secret, or the start of one that may have been cut.
func (h *Hider) mayBeIn(text string) bool {
	if h.IsEmpty() {
		return false
	}
	starts := func(secret string) bool { return strings.Contains(text, secret[:min(len(secret), minDistinctive)]) }
	return slices.ContainsFunc(h.distinctive, starts) || len(h.find(text, isInWord)) > 0
}

// Quoted hides the secrets in text that comes from another program, or that only people read.
func (h *Hider) Quoted(text string) string {
	if h.IsEmpty() {
		return text
	}
	return h.hideCutEnds(replace(text, h.find(text, isInWord), hidden))
}

// Own hides the distinctive and the marked secrets in text that Pestle has composed and may read again.
func (h *Hider) Own(text string) string {
	if h.IsEmpty() {
		return text
	}
	return h.hideCutEnds(replace(text, merged(append(h.findDistinctive(text), h.findMarked(text)...)), hidden))
}

// Error returns an error that matches what err matches, without secrets in its text.
func (h *Hider) Error(err error) error {
	if err == nil || h.Quoted(err.Error()) == err.Error() {
		return err
	}
	return hiddenError{err, h.Quoted(err.Error())}
}

type hiddenError struct {
	cause error
	text  string
}

func (e hiddenError) Error() string { return e.text }
func (e hiddenError) Unwrap() error { return e.cause }

// span is the place of a secret in a text.
type span struct{ start, end int }

// find returns the places of all secrets, in order. joins says which bytes continue a word.
func (h *Hider) find(text string, joins func(byte) bool) []span {
	found := slices.Concat(h.findDistinctive(text), h.findMarked(text), h.findPrefixes(text))
	for _, word := range h.unusual {
		found = append(found, occurrences(text, word, joinsNothing)...)
	}
	for _, word := range h.ordinary {
		found = append(found, occurrences(text, word, joins)...)
	}
	return merged(found)
}

func (h *Hider) findPrefixes(text string) (found []span) {
	for _, token := range h.tokens {
		for _, s := range occurrences(text, token[:minPrefix], joinsNothing) {
			for s.end < min(len(text), s.start+len(token)) && text[s.end] == token[s.end-s.start] {
				s.end++
			}
			found = append(found, s)
		}
	}
	return found
}

func (h *Hider) findMarked(text string) (found []span) {
	for _, m := range h.marked {
		if !strings.Contains(text, m.Before) {
			continue
		}
		for _, at := range m.pattern.FindAllStringSubmatchIndex(text, -1) {
			isInName := m.Before[0] == '-' && at[0] > 0 && isInWord(text[at[0]-1]) // as -p is in orders-p1
			if end := at[3]; !isInName && (end == len(text) || !isInWord(text[end])) {
				found = append(found, span{at[2], end})
			}
		}
	}
	return found
}

func (h *Hider) findDistinctive(text string) (found []span) {
	for _, spelling := range h.distinctive {
		found = append(found, occurrences(text, spelling, joinsNothing)...)
	}
	for _, e := range h.escaped {
		found = append(found, e.find(text)...)
	}
	return found
}

func joinsNothing(byte) bool { return false }

// isInWord reports whether a byte continues a word. A hyphen does, as in a message's id or a UUID.
func isInWord(c byte) bool {
	return c == '-' || c == '_' || '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}

// occurrences returns the places where word is not part of a longer word.
func occurrences(text, word string, joins func(byte) bool) (found []span) {
	for from := 0; ; {
		i := strings.Index(text[from:], word)
		if i < 0 {
			return found
		}
		start, end := from+i, from+i+len(word)
		if startsWord(text, start, joins) && (end == len(text) || !joins(text[end])) {
			found = append(found, span{start, end})
		}
		from = start + 1
	}
}

func startsWord(text string, at int, joins func(byte) bool) bool {
	const longestEscape = 24
	return at == 0 || !joins(text[at-1]) || endsEscape.MatchString(text[max(0, at-longestEscape):at])
}

// merged sorts spans, and joins those that overlap.
func merged(spans []span) (result []span) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.start, b.start) })
	for _, s := range spans {
		if last := len(result) - 1; last >= 0 && s.start < result[last].end {
			result[last].end = max(result[last].end, s.end)
		} else {
			result = append(result, s)
		}
	}
	return result
}

func hidden(string) string { return Hidden }

// replace replaces spans, which are in order and do not overlap.
func replace(text string, spans []span, with func(secret string) string) string {
	if len(spans) == 0 {
		return text
	}
	var out strings.Builder
	done := 0
	for _, s := range spans {
		out.WriteString(text[done:s.start])
		out.WriteString(with(text[s.start:s.end]))
		done = s.end
	}
	return out.String() + text[done:]
}

// minCutLine is less than the length at which histories and reports cut a quotation.
const minCutLine = 100

// hideCutEnds replaces the start of a distinctive secret at the end of a long line.
func (h *Hider) hideCutEnds(text string) string {
	if len(text) < minCutLine {
		return text
	}
	var cut []span
	start := 0
	for line := range strings.Lines(text) {
		kept := strings.TrimRight(line, "…\n")
		if length := longestStart(kept, h.distinctive, minDistinctive); length > 0 && len(line) >= minCutLine {
			cut = append(cut, span{start + len(kept) - length, start + len(kept)})
		}
		start += len(line)
	}
	return replace(text, cut, hidden)
}

// longestStart returns the length of the longest end of text with which one of the secrets starts,
// or 0 if that is less than least, which must be positive.
func longestStart(text string, secrets []string, least int) (longest int) {
	for _, secret := range secrets {
		for length := min(len(secret), len(text)); length >= least && length > longest; length-- {
			if end := text[len(text)-length:]; end[0] == secret[0] && strings.HasPrefix(secret, end) {
				longest = length
			}
		}
	}
	return longest
}
