package reports

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pestle/faults"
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

// leaderKills returns the numbers of the planned faults that kill the leader.
func leaderKills(plan scenarios.Plan) map[int]bool {
	kills := map[int]bool{}
	for i, fault := range plan.Faults {
		if fault.Kind == faults.Kill && fault.Target == faults.Leader {
			kills[i+1] = true
		}
	}
	return kills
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
