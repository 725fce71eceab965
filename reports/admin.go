package reports

import (
	"fmt"
	"strings"

	"pestle/history"
	"pestle/internal/format"
	"pestle/reports/page"
)

// adminLane is the name of the timeline's row for administrative calls and commands, and of
// their entry in its legend.
const adminLane = "admin call"

// adminCall is an administrative call with its outcome, or one program of a command fault.
type adminCall struct {
	from, to int64
	failed   bool
	text     string // what was called, and what came of it
}

// adminCalls returns the administrative calls and commands of a history. It omits the
// successful publishes, reads and checks around them, which are many.
func adminCalls(events []history.Event) (calls []adminCall) {
	began := int64(0)
	for i := range events {
		e := &events[i]
		if e.Ev != history.Note {
			continue
		}
		name, details, _ := strings.Cut(e.Text, ": ")
		outcome := ""
		switch e.What {
		case history.NoteAdminCall:
			began = e.T
		case history.NoteCommand, history.NoteCommandFailed:
			calls = append(calls, adminCall{e.T, e.T, e.What == history.NoteCommandFailed, "the command " + e.Text})
		case history.NoteAdminDone:
			if !isRoutine(name) {
				outcome = "succeeded after " + format.Counted(int64(e.Attempts), "attempt")
			}
		case history.NoteAdminRefused:
			outcome = "was refused: " + details
		case history.NoteAdminFailed:
			outcome = "did not succeed in time: " + details
		case history.NoteAdminAbandoned:
			if !isRoutine(name) {
				outcome = "was given up without being checked: " + details
			}
		}
		if outcome != "" {
			calls = append(calls, adminCall{began, e.T, e.What == history.NoteAdminFailed, strings.TrimSpace(name+" "+e.Topic) + " " + outcome})
		}
	}
	return calls
}

func isRoutine(call string) bool {
	switch call {
	case history.CallPublish, history.CallRead, history.CallCheckExists, history.CallCheckDeleted, history.CallCatchUp:
		return true
	}
	return false
}

// mark returns the call's marker on the timeline chart.
func (c adminCall) mark(s scale, kind key) mark {
	return mark{
		at: c.from, X: s.at(c.from), W: s.span(c.from, c.to), Class: kind.Class, Label: kind.Letter,
		Title: page.Clip(fmt.Sprintf("%s: %s", format.Clock(c.from-s.origin), c.text)),
	}
}

// adminMoments returns event log lines for the calls that overlap an interval.
func adminMoments(events []history.Event, from, to int64) (log []moment) {
	for _, c := range adminCalls(events) {
		glyph := "◆"
		if c.failed {
			glyph = "✕"
		}
		if c.from <= to && c.to >= from {
			log = append(log, moment{t: c.to, rank: rankFault, Class: "fault", Glyph: glyph, Text: page.Clip(c.text)})
		}
	}
	return log
}
