package reports

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/format"
	"pestle/scenarios"
)

// Failover records how long producers waited after one leader kill.
type Failover struct {
	Fault   int    `json:"fault"`   // the fault's number in the plan
	Process string `json:"process"` // name of the killed leader
	// FirstAck is the time in ns from the kill until the first ack of a send that started
	// after the kill, from any producer to any broker. It is -1 if no such ack
	// arrived before the run ended.
	FirstAck int64 `json:"first_ack"`
}

// failovers measures a Failover for each leader kill in a history.
type failovers struct {
	kills   map[int]bool // numbers of the planned faults that kill the leader
	list    []Failover
	since   []int64        // time at which each kill in list took effect
	waiting int            // index of the first kill that no ack has followed yet; one ack can end the wait for several kills
	started map[send]int64 // start time of each outstanding send
}

type send struct {
	id  string
	try int
}

func newFailovers(plan scenarios.Plan) failovers {
	f := failovers{kills: map[int]bool{}, started: map[send]int64{}}
	for i, fault := range plan.Faults {
		if fault.Kind == faults.Kill && fault.Target == faults.Leader {
			f.kills[i+1] = true
		}
	}
	return f
}

func (f *failovers) observe(e *history.Event) {
	if len(f.kills) == 0 {
		return
	}
	of := send{e.ID, e.Try}
	switch e.Ev {
	case history.Fault:
		if e.Edge == history.EdgeEffective && f.kills[e.Ref] {
			f.list, f.since = append(f.list, Failover{Fault: e.Ref, Process: e.Target, FirstAck: faults.Never}), append(f.since, e.T)
		}
	case history.Attempt:
		f.started[of] = e.T
	case history.Fail, history.Unknown:
		delete(f.started, of)
	case history.Ack:
		from, known := f.started[of]
		for known && f.waiting < len(f.list) && from > f.since[f.waiting] {
			f.list[f.waiting].FirstAck = e.T - f.since[f.waiting]
			f.waiting++
		}
		delete(f.started, of)
	}
}

// FailoverWords returns a one-line summary of failover times, or "" for an empty list.
// Failovers with no ack count as the longest.
func FailoverWords(list []Failover) string {
	if len(list) == 0 {
		return ""
	}
	var times []int64
	never := int64(0)
	for _, f := range list {
		if f.FirstAck == faults.Never {
			never++
			times = append(times, math.MaxInt64)
			continue
		}
		times = append(times, f.FirstAck)
	}
	slices.Sort(times)
	words := []string{format.Counted(int64(len(list)), "leader kill")}
	for _, q := range []struct {
		name    string
		percent int
	}{{"p50", 50}, {"p99", 99}, {"max", 100}} {
		text := "never"
		// Nearest-rank percentile.
		if t := times[(len(times)*q.percent+99)/100-1]; t < math.MaxInt64 {
			text = format.Span(t)
		}
		words = append(words, q.name+" "+text)
	}
	if never > 0 {
		words = append(words, fmt.Sprintf("no ack followed %s of them", format.Number(never)))
	}
	return strings.Join(words, " · ")
}
