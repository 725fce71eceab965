package evidence

import (
	"regexp"
	"slices"
	"strings"

	"pestle/systems"
)

// Severity ranks a log entry. Programs read it from JSON files, so a value never changes.
type Severity string

// Severities, from the most to the least important.
const (
	Crash    Severity = "crash"    // a panic, a failed assertion or a fatal signal
	Serious  Severity = "serious"  // a sign of damaged, lost or diverged data, or a fatal error
	Error    Severity = "error"    // any other error
	Warning  Severity = "warning"  // any other warning
	Expected Severity = "expected" // a normal consequence of faults, such as a refused connection
)

func (s Severity) rank() int {
	return slices.Index([]Severity{Crash, Serious, Error, Warning, Expected}, s)
}

// Alarming reports whether entries of this severity deserve attention even in a run that
// passed.
func (s Severity) Alarming() bool { return s == Crash || s == Serious }

// Patterns that apply to every system, after the system's own.
var (
	crashWords   = regexp.MustCompile(`(?i)crashed by signal|assertion.{0,200}failed|\bpanic(ked)?:|OutOfMemoryError|stack overflow`)
	seriousWords = regexp.MustCompile(`(?i)corrupt|checksum (mismatch|error|fail)|(bad|invalid|wrong) (checksum|crc)|\bcrc\b.{0,40}(mismatch|fail)|data loss|lost data|` +
		`\borphan|inconsisten|diverge|split.brain|NullPointerException|IllegalStateException|IndexOutOfBounds|ConcurrentModification|deadlock`)
	expectedWords = regexp.MustCompile(`(?i)connection (was )?(refused|reset|closed|aborted|timed out|lost)|econnrefused|econnreset|broken pipe|i/o timeout|no route to host|` +
		`(host|network) is unreachable|closed network connection|: EOF$`)
	errorWords   = regexp.MustCompile(`(?i)\b(error|failed|failure|fatal|cannot|can't|unable to|exiting)\b|exception`)
	warningWords = regexp.MustCompile(`(?i)\bwarn(ing)?\b`)
)

// classifier ranks the entries of one system's logs. A nil expression matches nothing.
type classifier struct {
	ignore, serious, expected, failure, variable *regexp.Regexp
}

func newClassifier(p systems.LogPatterns) (classifier, error) {
	if err := p.Check(); err != nil {
		return classifier{}, err
	}
	var failed error
	join := func(patterns []string) *regexp.Regexp {
		if len(patterns) == 0 || failed != nil {
			return nil
		}
		var all *regexp.Regexp
		all, failed = regexp.Compile("(?im:" + strings.Join(patterns, ")|(?im:") + ")")
		return all
	}
	c := classifier{join(p.Ignore), join(p.Serious), join(p.Expected), join(p.Error), join(p.Variable)}
	return c, failed
}

// severity ranks an entry. It returns "" for an entry that reports omit.
func (c classifier) severity(e *entry) Severity {
	text := strings.Join(append([]string{e.text}, e.more...), "\n")
	has := func(r *regexp.Regexp) bool { return r != nil && r.MatchString(text) }
	// Ordinary words decide only if the program did not call the entry informational.
	suspect := e.level != levelInfo
	switch {
	case e.level == levelCrash:
		return Crash
	case has(c.ignore):
		return ""
	case suspect && has(crashWords):
		return Crash
	case has(c.serious):
		return Serious
	case e.level >= levelWarning && has(c.expected):
		return Expected
	case e.level == levelFatal, suspect && has(seriousWords):
		return Serious
	case e.level >= levelWarning && has(expectedWords), e.level == levelUnknown && (has(c.expected) || has(expectedWords)):
		return Expected
	case e.level == levelError, has(c.failure), e.level == levelUnknown && has(errorWords):
		return Error
	case e.level == levelWarning, e.level == levelUnknown && has(warningWords):
		return Warning
	}
	return ""
}

// maxTemplate is the number of bytes of a line that decide which entries are repeats.
const maxTemplate = 300

// template returns what an entry has in common with its repeats: its level, and its first
// two lines without the parts that vary.
func (c classifier) template(e *entry) string {
	text := e.text[:min(len(e.text), maxTemplate)]
	if len(e.more) > 0 {
		text += "\n" + e.more[0][:min(len(e.more[0]), maxTemplate)]
	}
	if c.variable != nil && e.level != levelInfo {
		text = c.variable.ReplaceAllLiteralString(text, "*")
	}
	out := []byte{byte('0' + e.level)}
	for i := 0; i < len(text); {
		end, digits := i, false
		for end < len(text) && (isLetter(text[end]) || isDigit(text[end])) {
			digits = digits || isDigit(text[end])
			end++
		}
		switch {
		case end == i:
			out, end = append(out, text[i]), i+1
		case !digits || isErrorCode(text[i:end]):
			out = append(out, text[i:end]...)
		case len(out) > 2 && out[len(out)-2] == '*' && strings.IndexByte(".:,-", out[len(out)-1]) >= 0:
			out = out[:len(out)-1] // an address, a fraction or a list is one value
		default:
			out = append(out, '*')
		}
		i = end
	}
	return string(out)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// isErrorCode reports whether a word looks like AMQ224016: three capitals and then digits.
func isErrorCode(word string) bool {
	letters := strings.TrimRight(word, "0123456789")
	return len(letters) == 3 && len(word) >= 6 && strings.Trim(letters, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}
