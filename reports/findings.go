package reports

import (
	"fmt"
	"regexp"
	"slices"

	"pestle/checker"
	"pestle/history"
	"pestle/reports/page"
	"pestle/scenarios"
)

// Limits for the page's list of violations.
const (
	maxFindings = 50
	openOnes    = 2 // violations per property that start expanded
	maxRelated  = 3 // related messages shown with the violating message
)

// finding is one violation together with the event log of its message.
type finding struct {
	Anchor  string
	Slug    string
	ID      string
	Cause   string
	Detail  string
	Open    bool
	Several bool // Events covers more than one message
	Events  []moment
	Left    int // number of events omitted after the first Half entries of Events
	Half    int

	t     int64    // time at which the violation was detected
	ids   []string // IDs of the messages involved, the violating one first
	topic string   // the affected topic of workload.topics, or ""
}

// group holds the violations of one property that the page shows.
type group struct {
	Slug     string
	Total    int64
	Findings []finding
	More     int64
}

// idPattern matches message IDs in a violation's description. For an ordering violation,
// only the description names the second message.
var idPattern = regexp.MustCompile(`(producer|side)-[0-9]+-[0-9]+`)

// newFindings selects the violations to show, spread evenly over the properties, and builds
// the event log of each.
func newFindings(plan scenarios.Plan, verdict checker.Verdict, d *Diagnosis, events []history.Event, list []fault) []group {
	verdict.Properties = causesFirst(verdict)
	room := maxFindings
	take := make([]int, len(verdict.Properties))
	for progress := true; room > 0 && progress; {
		progress = false
		for i, p := range verdict.Properties {
			if room > 0 && take[i] < len(p.Violations) {
				take[i]++
				room--
				progress = true
			}
		}
	}
	var groups []group
	shown := 0
	for i, p := range verdict.Properties {
		if p.Total == 0 && len(p.Violations) == 0 {
			continue
		}
		g := group{Slug: p.Slug, Total: max(p.Total, int64(len(p.Violations)))}
		for _, v := range p.Violations[:take[i]] {
			shown++
			f := finding{
				Anchor: fmt.Sprintf("violation-%d", shown), Slug: p.Slug, ID: page.Clip(v.ID),
				Cause: page.Clip(describeCause(p.Slug, v)), Detail: page.Clip(d.withoutQuoted(v.Detail)), Open: len(g.Findings) < openOnes, t: v.T, topic: v.Topic,
			}
			f.ids = messagesOf(v)
			f.Several = len(f.ids) > 1
			g.Findings = append(g.Findings, f)
		}
		g.More = g.Total - int64(len(g.Findings))
		groups = append(groups, g)
	}
	fillEventLogs(groups, plan, events, list)
	return groups
}

// messagesOf returns the IDs of the messages that a violation names, starting with v.ID.
func messagesOf(v checker.Violation) []string {
	var ids []string
	if v.ID != "" {
		ids = append(ids, v.ID)
	}
	for _, id := range idPattern.FindAllString(v.Detail, -1) {
		if len(ids) <= maxRelated && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// fillEventLogs builds the event log of every violation shown, indexing the history only
// once.
func fillEventLogs(groups []group, plan scenarios.Plan, events []history.Event, list []fault) {
	wanted := map[string][]int{} // message ID → indexes in events
	for _, g := range groups {
		for _, f := range g.Findings {
			for _, id := range f.ids {
				wanted[id] = nil
			}
		}
	}
	if len(wanted) > 0 {
		for i := range events {
			id := messageOf(&events[i])
			if lines, ok := wanted[id]; ok {
				wanted[id] = append(lines, i)
			}
		}
	}
	for gi := range groups {
		for fi := range groups[gi].Findings {
			groups[gi].Findings[fi].fillEventLog(plan, events, list, wanted)
		}
	}
}
