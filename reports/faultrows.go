package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/format"
	"pestle/reports/page"
	"pestle/scenarios"
)

// maxFaultRows limits the rows in the page's fault table. faults.ndjson lists every fault.
const maxFaultRows = 500

// fault is one row of the fault table: a planned fault and its outcome.
type fault struct {
	Ref      int
	Kind     string
	Call     string // arguments of an administrative call or a command
	Target   string
	Anchor   string // URL fragment of the row
	Asked    string // planned time or trigger, as text
	Happened string // time at which the fault took effect, as text
	Length   string // duration of the fault, as text
	Late     string // delay relative to the planned time, as text
	Outage   string // the longest wait of a producer, as text
	Episode  int    // the number of its episode, or 0
	Note     string // free-text note from faults.ndjson

	missed           bool // the run's FaultSummary says that the fault did not take effect
	effective, ended bool
	from, to         int64 // start and end in CLOCK_MONOTONIC ns; each is valid only if the fault has started or ended
}

// Never reports whether the fault failed to take effect.
func (f fault) Never() bool { return !f.effective || f.missed }

// activeBetween reports whether the fault was active at any time during the interval.
func (f *fault) activeBetween(from, to int64) bool {
	return f.effective && f.from <= to && (!f.ended || f.to >= from)
}

// faultRows builds the report's fault table from the plan, the history and faults.ndjson.
// Start and end times come from the history, because the checker uses those; faults.ndjson
// adds delays and notes. Faults that are not in the plan are listed too.
func faultRows(plan scenarios.Plan, run Run, events []history.Event) []fault {
	byRef := map[int]*fault{}
	var list []*fault
	row := func(ref int, kind, target string) *fault {
		f := byRef[ref]
		if f == nil {
			f = &fault{Ref: ref, Kind: page.Clip(kind), Target: page.Clip(target), Anchor: fmt.Sprintf("fault-%d", ref), Asked: "not in the plan", Late: "–"}
			byRef[ref] = f
			list = append(list, f)
		}
		return f
	}
	for _, p := range plan.Faults {
		f := row(p.Ref, string(p.Kind), p.Target)
		f.Asked, f.Call = describeSchedule(p), page.Clip(describeCall(p))
		f.Episode = p.Episode
	}
	for i := range events {
		e := &events[i]
		if e.Ev != history.Fault {
			continue
		}
		f := row(e.Ref, e.What, e.Target)
		f.Target = page.Clip(e.Target) // the plan may name only a role, such as "leader"
		switch e.Edge {
		case history.EdgeEffective:
			f.from, f.effective = e.T, true
		case history.EdgeEnded:
			f.to, f.ended = e.T, true
		}
	}
	isStandard := plan.Demands().ChoosesFaults
	for _, e := range run.FaultLog {
		f := row(e.Ref, string(e.Kind), e.Target)
		f.Note = page.Clip(e.Note)
		if isStandard {
			f.Asked = "standard"
		} else if plan.Files != nil {
			f.Asked = "sweep"
		} else if f.effective && e.Effective != faults.Never {
			f.Late = format.Span(e.Lateness)
		}
	}
	if run.Faults != nil {
		for _, m := range run.Faults.Missed {
			f := row(m.Ref, m.Kind, m.Target)
			f.missed, f.Note = true, page.Clip(m.Detail)
		}
	}
	for _, o := range run.Outages {
		if run.shownFigures() != nil {
			row(o.Fault, o.Kind, o.Target).Outage = page.Clip(o.Brief())
		}
	}
	rows := make([]fault, len(list))
	for i, f := range list {
		f.Happened, f.Length = "never took effect", "–"
		if !f.Never() {
			f.Happened = format.Clock(f.from - events[0].T)
			f.Length = "until the end of the run"
		}
		if !f.Never() && f.ended {
			f.Length = format.Span(f.to - f.from)
		}
		rows[i] = *f
	}
	slices.SortStableFunc(rows, func(a, b fault) int { return cmp.Compare(a.Ref, b.Ref) })
	return rows
}

// describeSchedule describes a fault's planned time or trigger. If the plan targets a role,
// such as "leader", it also names that role.
func describeSchedule(f faults.Fault) string {
	if faults.IsSelector(f.Target) {
		return describeAnchor(f) + ", on the " + page.Clip(f.Target)
	}
	return describeAnchor(f)
}

func describeAnchor(f faults.Fault) string {
	after := f.Anchor.After
	if f.IsStep() {
		return fmt.Sprint("in episode ", f.Episode)
	}
	if after == nil {
		return format.Clock(f.Anchor.At) + " into the chaos phase"
	}
	var parts []string
	if after.Acks > 0 {
		parts = append(parts, "after "+format.Counted(after.Acks, "ack"))
	}
	if after.Attempts > 0 {
		parts = append(parts, "after "+format.Counted(after.Attempts, "attempt"))
	}
	if after.Fault > 0 {
		parts = append(parts, fmt.Sprintf("after fault %d took effect", after.Fault))
	}
	if after.Point != "" {
		who := "any broker"
		if after.Process != faults.AnyProcess {
			who = page.Clip(after.Process)
		}
		parts = append(parts, fmt.Sprintf("after %s reached %s %s", who, describePoint(page.Clip(after.Point)), format.Counted(after.Count, "time")))
	}
	if after.Delay > 0 {
		parts = append(parts, "plus "+format.Span(after.Delay))
	}
	return strings.Join(parts, " ")
}
