package campaign

import (
	"cmp"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/filepoint"
	"pestle/internal/rundir"
	"pestle/internal/sidetopic"
	"pestle/reports"
	"pestle/reports/evidence"
	"pestle/scenarios"
	"pestle/systems/known"
)

// matchKnownBugs returns the causes of a run's violations that match a known bug. Evidence that
// cannot be read matches nothing.
func matchKnownBugs(dir string, run reports.Run, plan scenarios.Plan, verdict checker.Verdict) (matches []reports.KnownBug) {
	if dir == "" || verdict.Status != checker.Fail || !known.Covers(plan.Target.Kind) {
		return nil
	}
	times, err := readTimes(dir, verdict)
	if err != nil {
		return nil
	}
	if run.FaultLog == nil {
		run.FaultLog, _ = stored.ReadFaults(dir) // savedFaultSummary reports a damaged journal
	}
	seen := known.Run{
		Target: plan.Target.Settled(), Version: run.Environment.Target, Faults: times.effectiveFaults(plan, run.FaultLog),
		Logs: readSystemLogs(dir), Views: lastViews(run.BrokerState), Trial: times.trial,
	}
	for _, p := range verdict.Properties {
		all := slices.Concat(p.Violations, p.Unlisted)
		if int64(len(all)) < p.Total { // a violation that cannot be examined may be a new bug
			continue
		}
		byCode := map[string][]known.Violation{}
		for _, v := range all {
			byCode[v.Code] = append(byCode[v.Code], known.Violation{
				Property: p.Slug, Code: v.Code, Detail: v.Detail, At: v.T, Acked: times.acked[v.ID],
				Topic: v.Topic, Traits: traitsOf(plan, v.Topic), ConsumerMade: times.consumerMade[v.ID],
			})
		}
		for _, code := range slices.Sorted(maps.Keys(byCode)) {
			for _, bug := range seen.MatchEach(byCode[code]) {
				matches = append(matches, reports.KnownBug{Property: p.Slug, Code: code, Bug: bug})
			}
		}
	}
	return matches
}

// traitsOf returns the settings and operations of a side topic, or "" if the plan has no such topic.
func traitsOf(plan scenarios.Plan, topic string) string {
	for _, t := range plan.Workload.Topics {
		if t.Name == topic {
			return strings.Join(t.Traits(), " ")
		}
	}
	return ""
}

// historyTimes holds times on the history's clock.
type historyTimes struct {
	*faultTimes
	acked map[string]int64 // of the messages in violations
	trial string           // the fault at a file operation, if there was one

	consumerMade map[string]int64 // by side topic, its latest creation of a consumer; by message, the latest before its ack
}

func readTimes(dir string, verdict checker.Verdict) (historyTimes, error) {
	t := historyTimes{faultTimes: newFaultTimes(), acked: map[string]int64{}, consumerMade: map[string]int64{}}
	for _, p := range verdict.Properties {
		for _, v := range slices.Concat(p.Violations, p.Unlisted) {
			t.acked[v.ID] = 0
		}
	}
	err := stream.Walk(dir, func(e *history.Event) error {
		if _, wanted := t.acked[e.ID]; wanted && (e.Ev == history.Ack || e.What == sidetopic.NoteAcked) {
			t.acked[e.ID] = e.T
			t.consumerMade[e.ID] = t.consumerMade[e.Topic]
		}
		if e.What == sidetopic.NoteDone && e.Text == sidetopic.CreateConsumer {
			t.consumerMade[e.Topic] = e.T
		}
		if e.What == filepoint.NoteFault {
			t.trial = e.Text
		}
		t.observe(e)
		return nil
	})
	return t, err
}

func (t historyTimes) effectiveFaults(plan scenarios.Plan, journal []faults.Entry) (list []known.Fault) {
	for _, e := range journal {
		if e.Effective == faults.Never || e.Ref < 1 || e.Ref > len(plan.Faults) {
			continue
		}
		from, to := t.span(e)
		f := known.Fault{Fault: plan.Faults[e.Ref-1], From: from - (e.Effective - e.Asked), To: to, Note: e.Note}
		f.Target = e.Target
		list = append(list, f)
	}
	slices.SortStableFunc(list, func(a, b known.Fault) int { return cmp.Compare(a.From, b.From) })
	return list
}

func readSystemLogs(dir string) map[string]string {
	const maxLog = 32 << 20 // bytes
	logs := map[string]string{}
	for _, name := range evidence.SystemLogs(dir) {
		if file, err := os.Open(filepath.Join(dir, rundir.LogsDir, name+".log")); err == nil {
			text, _ := io.ReadAll(io.LimitReader(file, maxLog)) // a part of the log is evidence too
			logs[name] = string(text)
			file.Close()
		}
	}
	return logs
}

func lastViews(state *reports.BrokerState) map[string]string {
	views := map[string]string{}
	if state != nil && len(state.Snapshots) > 0 {
		for _, n := range state.Snapshots[len(state.Snapshots)-1].Nodes {
			views[n.Process] = strings.Join(n.Summary, "\n")
		}
	}
	return views
}
