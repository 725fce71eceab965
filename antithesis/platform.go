package antithesis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"pestle/history"
)

// This file tells the checker what is known of the platform's faults, which are never reported.
// The events that it derives are not stored.

const (
	// never is a time after all events.
	never = math.MaxInt64

	// unreported is the kind of all derived faults. The checker takes an unknown kind for a stall,
	// which can explain a repeated delivery, explains no loss, and tests no hazard.
	unreported = "unreported"

	// oneFault is the time within which failed publishes count as traces of the same fault.
	oneFault = int64(5 * time.Second)
)

// trace is a sign that a fault has hit a process.
type trace struct {
	at      int64
	process string
}

// tracesOfFaults returns the restarts of brokers and the publishes that failed, in time order. A
// restart is dated at the last sighting before it.
func (g *commandEnv) tracesOfFaults(events []history.Event) (traces []trace) {
	sighted := map[string]history.Event{}
	var nextFault int64
	for _, e := range events {
		switch {
		case e.Ev == history.Note && e.What == history.NoteInstance:
			last, known := sighted[e.Target]
			if broker := slices.Index(g.HTTP, e.Target); known && last.Text != e.Text && broker >= 0 {
				traces = append(traces, trace{last.T, brokerName(broker)})
			}
			sighted[e.Target] = e
		case (e.Ev == history.Fail || e.Ev == history.Unknown) && e.T >= nextFault:
			traces = append(traces, trace{e.T, e.Src})
			nextFault = e.T + oneFault
		}
	}
	slices.SortStableFunc(traces, func(a, b trace) int { return cmp.Compare(a.at, b.at) })
	return traces
}

func brokerName(index int) string { return fmt.Sprintf("broker-%d", index+1) }

// withFaults returns the history with two sorts of fault events. Any broker may be stalled or cut off
// from the start until calmFrom, which may be never; that excuses anomalies, and is no evidence.
// Each trace is a fault without duration; that is evidence.
func (g *commandEnv) withFaults(events []history.Event, traces []trace, calmFrom int64) []history.Event {
	if len(events) == 0 {
		return nil
	}
	var derived []history.Event
	ref := 0
	add := func(process string, from, to int64) {
		ref++
		e := history.Event{T: from, Src: "platform", Ev: history.Fault, What: unreported, Target: process, Ref: ref, Edge: history.EdgeEffective}
		derived = append(derived, e)
		if to != never {
			e.T, e.Edge = to, history.EdgeEnded
			derived = append(derived, e)
		}
	}
	for broker := range g.TCP {
		add(brokerName(broker), events[0].T, calmFrom)
	}
	for _, t := range traces {
		add(t.process, t.at, t.at)
	}
	byTime := func(a, b history.Event) int { return cmp.Compare(a.T, b.T) }
	slices.SortStableFunc(derived, byTime)
	for i := range derived {
		derived[i].Seq = uint64(i + 1)
	}
	all := slices.Concat(events, derived)
	slices.SortStableFunc(all, func(a, b history.Event) int { return cmp.Or(byTime(a, b), cmp.Compare(a.Src, b.Src)) })
	return all
}
