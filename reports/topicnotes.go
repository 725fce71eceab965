package reports

import (
	"strings"

	"pestle/history"
	"pestle/internal/sidetopic"
	"pestle/reports/page"
)

// describeTopicNote describes a note about a topic of workload.topics. It returns "" for any
// other event.
func describeTopicNote(e *history.Event) string {
	switch e.What {
	case sidetopic.NoteSent:
		return "the message is sent to lane " + e.Channel + " of " + e.Topic
	case sidetopic.NoteAcked:
		return "the message is acked at position " + e.Pos
	case sidetopic.NoteReceived:
		return "the consumer of lane " + e.Channel + " receives the message at position " + e.Pos
	case sidetopic.NoteFinishing:
		return "the consumer finishes the message"
	case sidetopic.NoteFinished:
		return "the finish is confirmed"
	case sidetopic.NoteFinishUnknown:
		return "the finish gets no answer"
	case sidetopic.NoteHeld:
		return "the replica on " + e.Target + " holds the message at position " + e.Pos
	case sidetopic.NoteRequest:
		return describeTopicRequest(e) + " is requested"
	case sidetopic.NoteDone:
		return describeTopicRequest(e) + " is accepted"
	case sidetopic.NoteAbsent:
		return describeTopicRequest(e) + " finds nothing to delete"
	case sidetopic.NoteRefused:
		return describeTopicRequest(e) + " is refused"
	case sidetopic.NoteUnknown:
		return describeTopicRequest(e) + " gets no answer"
	}
	return ""
}

func describeTopicRequest(e *history.Event) string {
	name, _, _ := strings.Cut(e.Text, ": ")
	if e.Channel != "" {
		return name + " in lane " + e.Channel + " of " + e.Topic
	}
	return name + " of " + e.Topic
}

// topicMoments returns event log lines for the requests that a side topic may have executed in an interval.
func topicMoments(events []history.Event, topic string, from, to int64) (log []moment) {
	for i := range events {
		e := &events[i]
		mayHaveEffect := e.What == sidetopic.NoteDone || e.What == sidetopic.NoteUnknown
		if mayHaveEffect && e.Topic == topic && from <= e.T && e.T <= to {
			log = append(log, moment{t: e.T, rank: rankFault, Class: "fault", Glyph: "◆", Text: page.Clip(describeTopicNote(e))})
		}
	}
	return log
}
