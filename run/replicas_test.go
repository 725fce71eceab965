package run

import (
	"slices"
	"testing"

	"pestle/history"
)

func readingMachine(t *testing.T) *Machine {
	plan := planOf()
	plan.Phases.ReadReplicas, plan.Phases.Quiet = true, nil
	m := booted(t, plan)
	play(t, m, []script{{20000, "-", "phase heal, hold consumer-a-1"}})
	return m
}

func TestTheBacklogIsReadWhileTheConsumersHold(t *testing.T) {
	play(t, readingMachine(t), []script{
		{20500, "acks 19", ""},
		{21000, "acks 1", "hush producer-1 until 341000, replicas-asked, read replicas a"},
		{22000, "replicas", "replicas-done, release consumer-a-1, phase drain, drain producer-1, look"},
	})
}

func TestTheDrainFollowsAReadThatNeverEnds(t *testing.T) {
	play(t, readingMachine(t), []script{
		{25000, "-", "hush producer-1 until 345000, replicas-asked, read replicas a"},
		{105000, "-", "replicas-done, release consumer-a-1, phase drain, drain producer-1, look"},
		{106000, "replicas", ""},
	})
}

func TestTheHistoryListsOnlyTheUnfinishedMessagesOfAReplica(t *testing.T) {
	m := readingMachine(t)
	for _, e := range []history.Event{{Ev: history.Attempt, ID: "open"}, {Ev: history.Attempt, ID: "finished"}, {Ev: history.Finish, ID: "finished", Channel: "a"}} {
		m.Observe(21*second, e)
	}
	var fx Effects
	m.Step(21*second, Event{Kind: ReplicasRead, Replicas: []Replica{{Node: "broker-1", IDs: []string{"finished", "open"}}}}, &fx)
	var listed []string
	for _, e := range fx.List {
		if e.Line.What == history.NoteReplicaHas {
			listed = append(listed, e.Line.ID)
		}
	}
	if !slices.Equal(listed, []string{"open"}) {
		t.Errorf("the history lists %q", listed)
	}
}
