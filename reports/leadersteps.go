package reports

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/history"
)

// addLeaderSteps adds who led a real cluster at the timeline's first step, and the next few who took over.
// A simulation has no such notes; see addElections.
func (t *storyBuilder) addLeaderSteps(events []history.Event) {
	if len(t.steps) == 0 || t.ofApplication {
		return
	}
	from := slices.MinFunc(t.steps, func(a, b Step) int { return cmp.Compare(a.T, b.T) }).T
	until := min(t.proven, cmp.Or(t.relevance.until, t.proven))
	var first, leader string
	changes := 0
	for i := range events {
		e := &events[i]
		if e.Ev != history.Note || e.What != history.NoteLeader || e.Target == leader || e.Target == "" || e.T > until {
			continue
		}
		switch {
		case e.T <= from:
			first = e.Target
		case leader == "":
			t.add(e.T, StepLeaderElected, e.Target, "", "%s is seen as the leader", e.Target)
		case changes < few:
			changes++
			t.add(e.T, StepLeaderElected, e.Target, "", "%s is seen to have taken over from %s", e.Target, leader)
		}
		leader = e.Target
	}
	if first != "" {
		t.steps = slices.Insert(t.steps, 0, newStep(from, StepLeaderElected, []string{first}, first+" is the leader"))
	}
}

// addElections adds who led each group of a simulated cluster, and who took over. Unless all is set, it adds
// only those who led while a message was in flight. It adds nothing for a single broker.
func (t *storyBuilder) addElections(elections []history.Moment, all bool) {
	hasSeveralLeaders := slices.ContainsFunc(elections, func(m history.Moment) bool { return m.Who != elections[0].Who })
	isReplication := func(s Step) bool { return side(s.To) == 1 && s.To != "" && s.Code == StepStored }
	if !hasSeveralLeaders && !slices.ContainsFunc(t.steps, isReplication) {
		return
	}
	hasSeveralGroups := slices.ContainsFunc(elections, func(m history.Moment) bool { return m.Group != elections[0].Group })
	leaders := map[uint32]string{}
	var steps []Step
	for i, m := range elections {
		text := describeElection(m.Who, leaders[m.Group])
		leaders[m.Group] = m.Who
		if hasSeveralGroups {
			text += fmt.Sprintf(" of group %d", m.Group)
		}
		tenure, later := effectiveFault{from: m.T}, elections[i+1:]
		if next := slices.IndexFunc(later, func(o history.Moment) bool { return o.Group == m.Group }); next >= 0 {
			tenure.to = later[next].T
		}
		if all || t.overlapsMessages(&tenure) {
			steps = append(steps, newStep(m.T, StepLeaderElected, []string{m.Who}, text))
		}
	}
	t.steps = append(t.steps, steps...)
}

func describeElection(winner, former string) string {
	switch former {
	case "":
		return winner + " becomes the leader"
	case winner:
		return winner + " is again elected as the leader"
	}
	return winner + " takes over from " + former + " as the leader"
}
