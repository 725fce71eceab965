package reports

import (
	"cmp"
	"slices"

	"pestle/history"
)

// addLeaderSteps adds who led a real cluster at the timeline's first step, and the next few who took over.
// A simulation has no such notes; see addBrokerSteps.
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
