package sim

import (
	"testing"

	"pestle/broker/step"
	"pestle/history"
	"pestle/sim/internal/disk"
)

// storyRow is a test case: a simulator event, whether it belongs in the message's timeline,
// and the number of the event that sent its data.
type storyRow struct {
	moment  history.Moment
	belongs bool
	from    uint64
}

const followed = "producer-1-4"

// checkStory feeds the rows' events to a Story, numbering them from 1. The events have no
// text description, because a Story must not depend on it.
func checkStory(t *testing.T, rows []storyRow) {
	t.Helper()
	story := NewStory(followed)
	for i, row := range rows {
		row.moment.Event = uint64(i + 1)
		if got := story.Observe(row.moment); got != row.belongs {
			t.Errorf("event %d (%s): part of the story %v, want %v", i+1, row.moment.Code, got, row.belongs)
		} else if got && story.Moments[len(story.Moments)-1].From != row.from {
			t.Errorf("event %d: from event %d, want %d", i+1, story.Moments[len(story.Moments)-1].From, row.from)
		}
	}
}

// A message's timeline includes each broker's disk events until that broker has synced the
// message. It also links data from a peer to the event that sent it.
func TestStoryInACluster(t *testing.T) {
	checkStory(t, []storyRow{
		{history.Moment{Who: "broker-1", Code: history.MomentPeerSent, Peer: "broker-2", Size: 300, Messages: followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentPeerSent, Peer: "broker-3", Size: 300, Messages: followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentWriteRequested, Messages: followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentSyncRequested, Token: 14}, true, 0},
		{history.Moment{Who: "broker-3", Code: history.MomentPeerReceived, Size: 300, Messages: followed}, true, 2},
		{history.Moment{Who: "broker-3", Code: history.MomentWriteRequested, Messages: followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentDiskSynced}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentSyncFinished, Token: 14}, true, 0},
		{history.Moment{Who: "broker-2", Code: history.MomentSyncRequested, Token: 9}, false, 0},
		{history.Moment{Who: "broker-3", Code: history.MomentSyncRequested, Token: 9}, true, 0},
		{history.Moment{Who: "broker-2", Code: history.MomentPeerReceived, Size: 300, Messages: followed}, true, 1},
		{history.Moment{Who: "broker-3", Code: history.MomentPeerReceived, Size: 40}, false, 0},
	})
}

func TestStoryOfOneMessage(t *testing.T) {
	checkStory(t, []storyRow{
		{history.Moment{Who: "broker-1", Code: history.MomentProcessStarted}, true, 0},
		{history.Moment{Who: "producer-1", Code: history.MomentHistoryLine, Messages: followed}, true, 0},
		{history.Moment{Who: "producer-1", Code: history.MomentHistoryLine, Messages: followed + "2"}, false, 0},
		{history.Moment{Who: "producer-1", Code: history.MomentPublishSent, Messages: "producer-1-3 " + followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentDataReceived, Conn: 2, Messages: followed}, true, 4},
		{history.Moment{Who: "broker-1", Code: history.MomentWriteRequested, Messages: followed}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentSyncRequested, Token: 14}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentBrokerEvent}, false, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentDiskSynced}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentSyncFinished, Token: 14}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentSyncRequested, Token: 15}, false, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentDataSent, Conn: 9, Messages: followed}, true, 0},
		{history.Moment{Who: "consumer-a-1", Code: history.MomentDataReceived, Conn: 9, Messages: followed}, true, 12},
		{history.Moment{Who: "consumer-a-1", Code: history.MomentDelivered, Position: "2b4", Messages: followed}, true, 0},
		{history.Moment{Who: "consumer-a-1", Code: history.MomentHistoryLine, Position: "2b4"}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentFaultEffective}, true, 0},
		{history.Moment{Who: "broker-1", Code: history.MomentLogLine, What: "start of " + followed}, false, 0},
	})
}

func TestTraceHashDependsOnBehaviourNotOnWording(t *testing.T) {
	type happening struct {
		text, replyCode, peer, invariant string
		level                            step.Level
		diskFailed                       bool
	}
	hash := func(h happening) uint64 {
		b := &broker{process: &process{world: &world{trace: newTrace()}, name: "broker-1"}}
		b.traceEffect(1, b.process, &step.Effect{Kind: step.FxLog, Level: h.level, Text: h.text})
		b.traceEffect(1, b.process, &step.Effect{Kind: step.FxExit, Text: h.text})
		b.traceEffect(1, b.process, &step.Effect{Kind: step.FxReply, Reply: &step.Reply{Code: h.replyCode, Text: h.text}})
		b.traceEffect(1, b.process, &step.Effect{Kind: step.FxTell, Text: h.peer})
		b.traceDisk(1, b.process, &step.Effect{Kind: step.FxSync}, &disk.Outcome{Failed: h.diskFailed, Text: h.text})
		b.traceMoment(1, b.name, history.Moment{Code: history.MomentInvariantBroken, What: h.text}, h.invariant, 0)
		b.note(1, h.text)
		return b.trace.sum()
	}
	base := hash(happening{text: "one wording"})
	if hash(happening{text: "quite another wording"}) != base {
		t.Error("rewording a message changes the trace hash")
	}
	for _, h := range []happening{{replyCode: "TOPIC_NOT_FOUND"}, {peer: "broker-2"}, {invariant: "order"}, {level: step.Error}, {diskFailed: true}} {
		if hash(h) == base {
			t.Errorf("%+v does not change the trace hash", h)
		}
	}
}
