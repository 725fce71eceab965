package run

import (
	"slices"
	"testing"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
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
	m.Step(25*second, Event{}, &fx) // the read begins
	m.Step(26*second, Event{Kind: ReplicasRead, Replicas: []Replica{{Node: "broker-1", IDs: []string{"finished", "open"}}}}, &fx)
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

func TestTheHistoryListsEveryMessageOfAReplicaThatKeepsThem(t *testing.T) {
	plan := planOf()
	plan.Phases.ReadReplicas = true
	m := New(Config{Plan: plan, KeepsFinished: true})
	if !m.replicas.lists(Replica{Node: "broker-1"}, "finished", true) {
		t.Error("a finished message is left out")
	}
}

func TestAReadBetweenEpisodesListsOnlyWhatIsNewOrDiffers(t *testing.T) {
	r := replicaReading{keeps: true, agreed: map[string]bool{"old": true, "dropped": true}}
	first := Replica{Node: "broker-1", IDs: []string{"old", "dropped", "dropped", "new"}}
	onAll := r.onAll([]Replica{first, {Node: "broker-2", IDs: []string{"old", "new"}}})
	for id, want := range map[string]bool{"old": false, "dropped": true, "new": true} {
		if r.lists(first, id, onAll[id]) != want {
			t.Errorf("listing %s should be %t", id, want)
		}
	}
}

func TestAQueueGetsAChannelThatNobodyReads(t *testing.T) {
	wipe := faults.Fault{Kind: faults.Wipe, Target: "broker-1"}
	for name, c := range map[string]struct {
		change func(*scenarios.Plan)
		want   bool
	}{
		"Pestle's broker":           {func(*scenarios.Plan) {}, true},
		"RabbitMQ":                  {func(p *scenarios.Plan) { p.Target.Kind = "rabbitmq" }, true},
		"a system that is a log":    {func(p *scenarios.Plan) { p.Target.Kind = "kafka" }, false},
		"no fault on a broker":      {func(p *scenarios.Plan) { p.Faults[0].Target = "producer-1" }, false},
		"no read":                   {func(p *scenarios.Plan) { p.Phases.ReadReplicas = false }, false},
		"the first channel is late": {func(p *scenarios.Plan) { p.Workload.Consumers[0].Late = second }, false},
		"too many messages":         {func(p *scenarios.Plan) { p.Workload.Producers[0].Interval = 1000 }, false},
		"Pestle's broker is wiped":  {func(p *scenarios.Plan) { p.Faults[0] = wipe }, true},
		"RabbitMQ is wiped":         {func(p *scenarios.Plan) { p.Target.Kind, p.Faults[0] = "rabbitmq", wipe }, false},
	} {
		plan := planOf(faults.Fault{Kind: faults.Kill, Target: "broker-1"})
		plan.Target.Kind, plan.Phases.ReadReplicas, plan.Workload.Producers[0].Interval = "pestle", true, second
		c.change(&plan)
		reading := newReplicaReading(Config{Plan: plan})
		if got := slices.Contains(reading.withUnread(nil), unreadChannel); got != c.want {
			t.Errorf("%s: the channel is added: %t, want %t", name, got, c.want)
		}
	}
}
