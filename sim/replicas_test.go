package sim_test

import (
	"slices"
	"strings"
	"testing"

	"pestle/campaign"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/sim"
)

func TestEachReplicaHasTheBacklog(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("broker-2", faults.Kill) })
	p.Phases.ReadReplicas = true
	_, verdict, err := runAndCheck(p, sim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	requireNoViolations(t, verdict)
	read := verdict.Hazards[slices.IndexFunc(verdict.Hazards, func(h checker.Hazard) bool { return h.Name == "replica-read" })]
	// The run adds a channel that keeps the messages from the time of the kill.
	if want := int64(3 * (len(p.Workload.Channels()) + 1)); read.Count != want {
		t.Errorf("got %+v, want %d replicas read", read, want)
	}
}

func TestAReplicaThatLacksAMessageFromTheTimeOfAFaultIsSeen(t *testing.T) {
	p := cluster(t, 1, 3, func(int) faults.Fault { return on("broker-2", faults.Kill) })
	p.Phases.ReadReplicas = true
	check := checker.New(campaign.Config(p, campaign.WorldSim))
	down, missed := false, ""
	observe := func(original *history.Event) error {
		e := *original
		switch {
		case e.Ev == history.Fault:
			down = e.Edge == history.EdgeEffective
		case e.Ev == history.Ack && down && missed == "":
			missed = strings.Clone(e.ID)
		case e.What == history.NoteReplicaHas && e.Target == "broker-2" && e.ID == missed:
			e.What = history.NoteTick // as if the broker had never caught up on that message
		}
		return check.Observe(&e)
	}
	if _, err := sim.Run(sim.Options{Plan: p, Sink: observe}); err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, property := range check.Verdict().Properties {
		for _, v := range property.Violations {
			found = append(found, v.Code+" "+v.ID)
		}
	}
	if want := []string{checker.CauseMissingOnReplica + " " + missed}; !slices.Equal(found, want) {
		t.Errorf("the violations are %q, want %q", found, want)
	}
}
