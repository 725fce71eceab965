package learn

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/curl"
	"pestle/workload"
)

// This file has the texts by which the traces of an input are recognised.

// mark is the id of an input, or one that the service has returned for it.
type mark struct {
	text    string
	returns string // the field of the answer, or "" for the input's own id
	form    string // the form of the input's own id
}

// shortestSearched is the length from which a returned id counts anywhere in a value, as in a run.
const shortestSearched = 8

func (m mark) isShort() bool { return len(m.text) < shortestSearched }

// in reports whether a value has the mark.
func (m mark) in(value string) bool {
	if m.isShort() {
		return value == m.text
	}
	return strings.Contains(value, m.text)
}

// prefix returns what all ids of the mark's form begin with, or "" for a returned id.
func (m mark) prefix() string {
	if m.returns != "" {
		return ""
	}
	return map[string]string{workload.IDText: "producer-", workload.IDUUID: "70657374-6c65-", workload.IDInteger: "121"}[m.form]
}

var (
	idName  = regexp.MustCompile(`(^|[._-])(?i:id|uuid|pk|ref|reference|ticket|job|task)$|[a-z](Id|ID)$|^\.$`)
	idValue = regexp.MustCompile(`^[\w:.-]{1,100}$`)
)

// returnedMarks returns the ids of an answer that differ from those of an earlier answer, the likeliest first.
func returnedMarks(answer, earlier []byte, own string) (marks []mark) {
	fields, before := curl.Fields(answer), curl.Fields(earlier)
	for _, name := range slices.SortedFunc(maps.Keys(fields), byLength) {
		value := fields[name]
		isNew := value != before[name] && !strings.Contains(value, own)
		if isNew && idName.MatchString(name) && idValue.MatchString(value) {
			marks = append(marks, mark{text: value, returns: name})
		}
	}
	return marks
}

func byLength(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }

// varying matches the parts of a name that differ between inputs.
var varying = regexp.MustCompile(`(?i)producer-\d+-\d+|[0-9a-f]{8}-[0-9a-f-]{27}|[a-z]*_?[0-9a-z]*[0-9][0-9a-z]{11,}|\b[0-9]+\b`)

var stars = regexp.MustCompile(`\*+`)

// pattern returns a key or a path with a star for the mark and for all else that varies.
func (m mark) pattern(name string) string {
	if !m.isShort() {
		name = strings.ReplaceAll(name, m.text, "*")
	}
	return stars.ReplaceAllString(varying.ReplaceAllString(name, "*"), "*")
}
