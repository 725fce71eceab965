// Package tracecontext decides which W3C trace context is passed on to a message. The broker's HTTP
// API and the Go client share it. It never creates a trace or a span.
//
//	if parent, state = tracecontext.Clean(parent, state); parent != "" {
//		headers[tracecontext.ParentHeader] = parent
//	}
package tracecontext

import (
	"regexp"
	"slices"
	"strings"
)

// The names of the headers. They are written in lower case, and read in any case.
const (
	ParentHeader = "traceparent"
	StateHeader  = "tracestate"
)

// The standard's limits for a tracestate.
const (
	maxState   = 512 // bytes
	maxEntries = 32
	longEntry  = 128 // bytes; longer entries are the first to be dropped
)

const blanks = " \t"

// parentForm matches the version, the trace ID, the parent ID, the flags, and what a later version adds.
var parentForm = regexp.MustCompile(`^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}(-[!-~]{0,200})?$`)

// Clean returns the traceparent and the tracestate to pass on. Both are empty if the parent is
// invalid. A state that is not printable ASCII is dropped, and a long one loses whole entries.
func Clean(parent, state string) (string, string) {
	parent = strings.Trim(parent, blanks)
	m := parentForm.FindStringSubmatch(parent)
	if m == nil || m[1] == "ff" || m[1] == "00" && m[4] != "" || strings.Trim(m[2], "0") == "" || strings.Trim(m[3], "0") == "" {
		return "", ""
	}
	if strings.ContainsFunc(state, func(r rune) bool { return r != '\t' && (r < ' ' || r > '~') }) {
		return parent, ""
	}
	return parent, shorten(state)
}

func shorten(state string) string {
	var entries []string
	for entry := range strings.SplitSeq(state, ",") {
		if entry = strings.Trim(entry, blanks); entry != "" && len(entries) < maxEntries {
			entries = append(entries, entry)
		}
	}
	for _, longerThan := range []int{longEntry, 0} {
		for i := len(entries) - 1; i >= 0; i-- {
			if len(entries[i]) > longerThan && len(strings.Join(entries, ",")) > maxState {
				entries = slices.Delete(entries, i, i+1)
			}
		}
	}
	return strings.Join(entries, ",")
}
