package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/format"
	"pestle/reports/evidence"
	"pestle/reports/page"
)

// BrokerState holds what the brokers said about their own state, and how their replicas
// compared. docs/reference/json-fields.md describes its fields.
type BrokerState = evidence.State

// summaryViewLines is the number of lines of one broker's view that the summary shows.
const summaryViewLines = 3

// viewRow holds lines that the named brokers all reported.
type viewRow struct{ Names, Lines []string }

// viewRows lists first the lines on which all answering brokers agree, and then what is
// particular to each broker.
func viewRows(s evidence.Snapshot) (rows []viewRow) {
	answered := slices.DeleteFunc(slices.Clone(s.Nodes), func(n evidence.NodeView) bool { return len(n.Summary) == 0 })
	var common viewRow
	if len(answered) > 1 {
		common.Lines = slices.Clone(answered[0].Summary)
		for _, n := range answered {
			common.Names = append(common.Names, n.Process)
			common.Lines = slices.DeleteFunc(common.Lines, func(line string) bool { return !slices.Contains(n.Summary, line) })
		}
	}
	rows = append(rows, common)
	for _, n := range s.Nodes {
		own := slices.DeleteFunc(slices.Clone(n.Summary), func(line string) bool { return slices.Contains(common.Lines, line) })
		switch {
		case n.Error == "":
		case len(n.Summary) == 0:
			own = []string{"no answer: " + n.Error}
		default:
			own = append(own, "incomplete answer: "+n.Error)
		}
		rows = append(rows, viewRow{[]string{n.Process}, own})
	}
	return slices.DeleteFunc(rows, func(r viewRow) bool { return len(r.Lines) == 0 })
}

func snapshotTitle(s evidence.Snapshot) string { return s.Reason + " (" + format.Clock(s.T) + ")" }

// closestSnapshot returns the index of the snapshot that is closest in time to the main
// violation, or of the last one if there is no violation. It is -1 if there is no snapshot.
func closestSnapshot(run Run, verdict checker.Verdict) int {
	if run.BrokerState == nil {
		return -1
	}
	list := run.BrokerState.Snapshots
	best := len(list) - 1
	if _, v, failed := Subject(verdict); failed {
		distance := func(i int) int64 { d := run.BrokerState.Origin + list[i].T - v.T; return max(d, -d) }
		for i := range list {
			if distance(i) < distance(best) {
				best = i
			}
		}
	}
	return best
}

// DescribeBrokerState returns, as indented text, what the brokers said closest to the main
// violation. It shows at most limit lines for each broker, or all if limit is 0. The result is
// "" if the brokers were not asked.
func DescribeBrokerState(run Run, verdict checker.Verdict, limit int) string {
	i := closestSnapshot(run, verdict)
	if i < 0 {
		return ""
	}
	snapshot := run.BrokerState.Snapshots[i]
	var b strings.Builder
	b.WriteString(paragraph("The brokers' own view " + snapshotTitle(snapshot) + ":"))
	for _, row := range viewRows(snapshot) {
		fmt.Fprintf(&b, "  %s:\n", format.Printable(strings.Join(row.Names, ", ")))
		shown := row.Lines[:min(len(row.Lines), cmp.Or(limit, len(row.Lines)))]
		for _, line := range shown {
			fmt.Fprintf(&b, "    %s\n", wrapFrom(format.Printable(line), 4, 6))
		}
		if more := len(row.Lines) - len(shown); more > 0 {
			fmt.Fprintf(&b, "    (--verbose shows %s)\n", format.Counted(int64(more), "more line"))
		}
	}
	return b.String()
}

// replicaWarnings returns a sentence for each difference between replicas that is no violation.
func (s *summary) replicaWarnings() (warnings []string) {
	if s.run.BrokerState == nil {
		return nil
	}
	for _, d := range s.run.BrokerState.Differences {
		if !d.Promised || !violates(s.verdict, checker.Invariants) { // a fault may excuse a broken promise
			warnings = append(warnings, format.UpperFirst(d.String())+". This is not part of the verdict.")
		}
	}
	return warnings
}

// addBrokerViewOfPossibleLoss adds what the brokers said, if that may be the only sign of a loss.
func (s *summary) addBrokerViewOfPossibleLoss() {
	if s.machineMayHideLoss() {
		s.Block(Always, DescribeBrokerState(s.run, s.verdict, summaryViewLines))
	}
}

// machineMayHideLoss reports whether a busy machine is blamed for a run that has not accounted for its
// messages.
func (s *summary) machineMayHideLoss() bool {
	isOpen := func(p checker.Property) bool { return p.Slug == checker.NoDataLoss && p.Status == checker.Inconclusive }
	hasAcks := s.run.Figures != nil && s.run.Figures.Acked > 0
	return s.run.wasTooBusy() && hasAcks && slices.ContainsFunc(s.verdict.Properties, isOpen)
}

// stateView is the page's section about the brokers' own view.
type stateView struct {
	Differences []string
	Agreement   string // a sentence about the replicas that are equal; "" if there are none
	Snapshots   []snapshotView
}

type snapshotView struct {
	Title string
	Open  bool
	Rows  []viewRow
}

func newStateView(run Run, verdict checker.Verdict) *stateView {
	state := run.BrokerState
	if state == nil {
		return nil
	}
	v := &stateView{}
	equal := slices.Clone(state.Compared)
	for _, d := range state.Differences {
		v.Differences = append(v.Differences, page.Clip(format.UpperFirst(d.String()))+".")
		equal = slices.DeleteFunc(equal, func(of string) bool { return of == d.Of })
	}
	if len(equal) > 0 {
		v.Agreement = page.Clip("At the end, the up-to-date replicas agreed on: " + strings.Join(equal, ", ") + ".")
	}
	open := closestSnapshot(run, verdict)
	for i, s := range state.Snapshots {
		v.Snapshots = append(v.Snapshots, snapshotView{page.Clip(format.UpperFirst(snapshotTitle(s))), i == open && run.Outcome(verdict) != Passed, viewRows(s)})
	}
	return v
}

// violates reports whether a verdict has a violation of a property.
func violates(v checker.Verdict, slug string) bool {
	return slices.ContainsFunc(v.Properties, func(p checker.Property) bool { return p.Slug == slug && p.Total > 0 })
}
