package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/history/queue"
	"pestle/internal/format"
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services/report"
)

const (
	maxMoments = 40 // maximum lines in the event log shown for a violation
	// around is how far before and after a message's events the event log looks for faults
	// to show.
	around = second
	// before is how much of the run is shown before a violation that names no message.
	before = 10 * second
)

// moment is one line of the event log that the report shows for a violation.
type moment struct {
	At    string // time since the start of the run
	Since string // signed time since the message's first event
	Class string // CSS class
	Glyph string // symbol that conveys the class without colour
	ID    string // message ID; set only if the log covers several messages
	Text  string

	t    int64
	rank int // orders lines that have the same time
}

// Sort order of event log lines that have the same time.
const (
	rankPhase = iota
	rankFault
	rankMessage
	rankMissing
	rankProof
)

// fillEventLog builds the event log of a violation in f.Events. It lists the events of the
// messages involved, the expected events that are missing, nearby phases and faults, and
// the detection of the violation.
func (f *finding) fillEventLog(plan scenarios.Plan, events []history.Event, list []fault, lines map[string][]int) {
	if len(events) == 0 {
		return
	}
	origin, end := events[0].T, events[len(events)-1].T
	var log []moment
	for _, id := range f.ids {
		for _, i := range lines[id] {
			m := messageMoment(&events[i])
			if f.Several {
				m.ID = page.Clip(id)
			}
			log = append(log, m)
		}
	}
	var from, to, first int64
	if len(log) > 0 {
		from, to = log[0].t, log[0].t
		for _, m := range log {
			from, to = min(from, m.t), max(to, m.t)
		}
		first = from
		from, to = from-around, to+around
		from, to = widenToFaults(list, from, to)
	} else {
		from, to = f.t-before, f.t+around
		first = max(from, origin)
	}
	for _, id := range f.ids {
		if f.topic != "" || len(plan.Workload.SideTopics) > 0 && isSideMessage(id) {
			continue
		}
		for _, m := range missing(plan, events, lines[id], f.t, end) {
			if f.Several {
				m.ID = page.Clip(id)
			}
			log = append(log, m)
		}
	}
	log = append(log, faultMoments(list, from, to)...)
	log = append(log, worldMoments(events, from, to)...)
	log = append(log, topicMoments(events, f.topic, from, to)...)
	log = append(log, moment{t: f.t, rank: rankProof, Class: "proof", Glyph: "◆", Text: "the violation is detected"})
	slices.SortStableFunc(log, func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.t, b.t), cmp.Compare(a.rank, b.rank))
	})
	if n := len(log) - maxMoments; n > 0 {
		// Omit the middle: the first and last events are the most informative.
		f.Left, f.Half = n, maxMoments/2
		log = slices.Concat(log[:f.Half], log[len(log)-f.Half:])
	}
	for i := range log {
		log[i].At = format.Clock(log[i].t - origin)
		log[i].Since = format.Signed(log[i].t - first)
	}
	f.Events = log
}

// messageMoment converts a history event about a message to a line of the event log.
func messageMoment(e *history.Event) moment {
	m := moment{t: e.T, rank: rankMessage, Class: "note", Glyph: "·"}
	switch e.Ev {
	case history.Attempt:
		m.Class, m.Glyph, m.Text = "attempt", "○", fmt.Sprintf("sent by %s, try %d, %s", e.Src, e.Try, format.Counted(int64(e.Size), "byte"))
	case history.Ack:
		m.Class, m.Glyph, m.Text = "ack", "●", fmt.Sprintf("acked to %s, try %d", e.Src, e.Try)
		if e.Pos != "" {
			m.Text += ", position " + e.Pos
		}
	case history.Fail:
		m.Class, m.Glyph, m.Text = "bad", "✕", fmt.Sprintf("refused, try %d", e.Try)
	case history.Unknown:
		m.Class, m.Glyph, m.Text = "bad", "?", fmt.Sprintf("outcome unknown, try %d", e.Try)
	case history.Consume:
		m.Class, m.Glyph, m.Text = "consume", "■", fmt.Sprintf("delivered to %s on channel %s, position %s", e.Src, e.Channel, e.Pos)
		if e.Attempts > 0 {
			m.Text += fmt.Sprintf(", attempts %d", e.Attempts)
		}
	case history.Finish:
		m.Text = fmt.Sprintf("finished by %s on channel %s", e.Src, e.Channel)
	case history.Requeue:
		m.Text = fmt.Sprintf("requeued by %s on channel %s", e.Src, e.Channel)
	default:
		m.Text = describeNote(e)
	}
	if e.Text != "" {
		m.Text += ": " + e.Text
	}
	m.Text = page.Clip(m.Text)
	return m
}

func describeNote(e *history.Event) string {
	switch e.What {
	case history.NoteGaveUp:
		return fmt.Sprintf("%s gives up after try %d", e.Src, e.Try)
	case history.NoteForgot:
		return e.Src + " holds the message and never responds"
	case history.NoteHungUp:
		return e.Src + " closes its connection instead of responding"
	case history.NoteOverrun:
		return e.Src + " receives the message in excess of its RDY count"
	case history.NoteAppOverdue:
		return "the input has had no effect, although Pestle has waited without faults"
	case history.NoteSentinel:
		return "the last message of " + e.Src
	case history.NoteStored:
		return "still stored for channel " + e.Channel
	case history.NoteLeftOver:
		return "still in the work queue after the drain, position " + e.Pos
	case history.NoteReplicaHas:
		if e.Channel != "" {
			return "found on the replica of channel " + e.Channel + " on " + e.Target
		}
		return "found on the replica of " + e.Target
	case history.NoteKept:
		return "found when the topic was read back, position " + e.Pos
	case history.NoteReplayed:
		return "the previous event was written to the history after a restart, from the state file of " + e.Src
	case history.NoteMalformed:
		return e.Src + " received a damaged body on channel " + e.Channel
	case history.NoteFinishConfirmed:
		return "the broker confirms that " + e.Src + " has finished the message"
	case history.NoteFinishPending:
		return "the broker is slow to take the finish of " + e.Src
	case history.NoteFinishTaken:
		return "the broker takes the finish of " + e.Src
	case history.NoteTransactionRead:
		return fmt.Sprintf("a transaction of %s reads the message at position %s", e.Src, e.Pos)
	case history.NoteCommitting:
		return fmt.Sprintf("%s asks to commit the message at position %s", e.Src, e.Pos)
	}
	if queue.IsRecord(e.What) {
		return e.What
	}
	return cmp.Or(describeKeyNote(e), describeTopicNote(e), report.DescribeNote(e), string(e.Ev)+" "+e.What+" "+e.Src)
}

// readBack returns the time at which the harness finished reading the whole topic again at
// the end of the run, or 0 if it never did.
func readBack(events []history.Event) int64 {
	for _, e := range slices.Backward(events) {
		if e.What == history.NoteReadBack {
			return e.T
		}
	}
	return 0
}

// missing returns an event log line for each expected event that a message lacks. Every
// message should have a send attempt. An acked message should also be delivered on each
// channel, and be found when the topic is reread at the end of the run.
func missing(plan scenarios.Plan, events []history.Event, lines []int, proven, end int64) []moment {
	if len(lines) == 0 {
		return []moment{{t: proven, rank: rankMissing, Class: "missing", Glyph: "✕", Text: "the history has no event for this message"}}
	}
	attempted, acked, kept := false, false, false
	delivered := map[string]bool{}
	for _, i := range lines {
		switch e := &events[i]; e.Ev {
		case history.Attempt:
			attempted = true
		case history.Ack:
			acked = true
		case history.Consume:
			delivered[e.Channel] = true
		case history.Note:
			kept = kept || e.What == history.NoteKept
		}
	}
	if !attempted {
		return []moment{{t: events[lines[0]].T, rank: rankPhase, Class: "missing", Glyph: "✕", Text: "no producer ever attempted to send this message ID"}}
	}
	if !acked {
		return nil
	}
	var list []moment
	if at := readBack(events); at > 0 && !kept {
		list = append(list, moment{t: at, rank: rankMissing, Class: "missing", Glyph: "✕", Text: "the topic was read back to its end, and the message was not in it"})
	}
	for _, c := range plan.Workload.Consumers {
		if !delivered[c.Channel] {
			delivered[c.Channel] = true // report each channel once, even with several consumers
			list = append(list, moment{t: end, rank: rankMissing, Class: "missing", Glyph: "✕", Text: "the run ends, and the message was never delivered on channel " + c.Channel})
		}
	}
	return list
}

// widenToFaults extends an interval that has no active fault to the nearest fault on each
// side, because the fault that lost a message may come well after its ack.
func widenToFaults(list []fault, from, to int64) (int64, int64) {
	var prev, next *fault
	for i := range list {
		f := &list[i]
		switch {
		case !f.effective:
		case f.activeBetween(from, to):
			return from, to
		case f.from > to && (next == nil || f.from < next.from):
			next = f
		case f.from < from && (prev == nil || f.to > prev.to):
			prev = f
		}
	}
	if prev != nil {
		from = prev.from
	}
	if next != nil {
		to = next.from
	}
	return from, to
}

// faultMoments returns event log lines for the start and end of every fault that was active
// during the interval.
func faultMoments(list []fault, from, to int64) []moment {
	var log []moment
	for _, f := range list {
		if !f.activeBetween(from, to) {
			continue
		}
		log = append(log, moment{
			t: f.from, rank: rankFault, Class: "fault", Glyph: "▼",
			Text: page.Clip(fmt.Sprintf("%s (fault %d) takes effect on %s", strings.TrimSpace(f.Kind+" "+f.Call), f.Ref, f.Target)),
		})
		if f.ended {
			log = append(log, moment{
				t: f.to, rank: rankFault, Class: "fault", Glyph: "▲",
				Text: page.Clip(fmt.Sprintf("%s (fault %d) on %s ends after %s", f.Kind, f.Ref, f.Target, f.Length)),
			})
		}
	}
	return log
}

// worldMoments returns event log lines for the phase changes, administrative calls and
// unexpected process exits during the interval.
func worldMoments(events []history.Event, from, to int64) []moment {
	log := adminMoments(events, from, to)
	for i := range events {
		e := &events[i]
		if e.T < from || e.T > to {
			continue
		}
		switch {
		case e.Ev == history.Phase:
			log = append(log, moment{t: e.T, rank: rankPhase, Class: "phase", Glyph: "–", Text: describePhase(e.What)})
		case e.Ev == history.Note && (e.What == history.NoteExited || e.What == history.NoteAppExited):
			log = append(log, moment{t: e.T, rank: rankFault, Class: "fault", Glyph: "✕", Text: page.Clip(e.Target + " exited unexpectedly: " + e.Text)})
		}
	}
	return log
}

func describePhase(phase string) string {
	switch phase {
	case history.PhaseQuiet:
		return "a quiet window begins"
	case history.PhaseQuietEnd:
		return "the quiet window ends"
	case history.PhaseEnd:
		return "the run ends"
	}
	return "phase " + page.Clip(phase) + " begins"
}

// describeKeyNote describes a note about a key that is overwritten and deleted. It returns ""
// for any other event.
func describeKeyNote(e *history.Event) string {
	switch e.What {
	case history.NoteKeyPut:
		return fmt.Sprintf("%s sends write %d, which sets the key", e.Src, e.Try)
	case history.NoteKeyDelete:
		return fmt.Sprintf("%s sends write %d, which deletes the key", e.Src, e.Try)
	case history.NoteKeyAcked:
		return fmt.Sprintf("write %d is acked at position %s", e.Try, e.Pos)
	case history.NoteKeyRefused:
		return fmt.Sprintf("write %d is refused", e.Try)
	case history.NoteKeyUnknown:
		return fmt.Sprintf("the outcome of write %d is unknown", e.Try)
	case history.NoteKeyFound:
		if e.Text == "" {
			return fmt.Sprintf("the last record of the key on %s is a deletion at position %s", e.Target, e.Pos)
		}
		return fmt.Sprintf("the last record of the key on %s is a value at position %s", e.Target, e.Pos)
	}
	return ""
}
