package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/filepoint"
)

// addFault adds timeline steps for the start and end of a fault. Unless the all flag is
// set, it skips a fault that is no suspect, and was not active while a message was in flight.
func (t *storyBuilder) addFault(f *effectiveFault, all bool) {
	isSuspect := slices.Contains(t.relevance.blamed, f.ref)
	bearsOnIt := all || !t.relevance.onlyBlamed && t.overlapsMessages(f)
	if !isSuspect && (!bearsOnIt || t.relevance.ignoresFault(f)) {
		return
	}
	t.steps = append(t.steps, f.beginning())
	if f.to > f.from && !f.forGood {
		t.steps = append(t.steps, newStep(f.to, StepFaultEnded, f.processes(), f.describeEnd()))
	}
}

func (f *effectiveFault) describeEnd() string {
	if killed := f.processes(); f.kind == string(faults.Kill) && len(killed) == 1 {
		return killed[0] + " starts again"
	}
	return "the " + f.name() + " ends"
}

// laterThreats returns the faults that may have destroyed a message after it was last seen.
// A loss is detected only at the end of a run, so there can be many. The first of each kind
// stands for the others. They stand in for the suspects of a run that has no explanations.
func (t *storyBuilder) laterThreats(effective []effectiveFault) (list []Step) {
	var firsts []effectiveFault
	counts := map[string]int{}
	for _, f := range effective {
		if f.from < t.acked || f.from > t.proven || t.overlapsMessages(&f) || !f.threatensData() {
			continue
		}
		counts[f.kind+f.point]++
		if counts[f.kind+f.point] == 1 {
			firsts = append(firsts, f)
		}
	}
	for _, f := range firsts {
		step := f.beginning()
		if n := counts[f.kind+f.point]; n > 1 {
			step.Text += fmt.Sprintf(" (%d more of this kind before the violation)", n-1)
		}
		list = append(list, step)
	}
	return list
}

// overlapsMessages reports whether a fault was active between the first and last events of
// the timeline's messages, or soon after. If the timeline has no messages, it reports
// whether the fault was active shortly before the violation, or among the last faults before it.
func (t *storyBuilder) overlapsMessages(f *effectiveFault) bool {
	if len(t.ids) == 0 {
		since := cmp.Or(t.relevance.since, t.proven-2*around)
		return f.from <= t.proven && (f.to == 0 || f.to >= since)
	}
	first, last := t.proven, int64(0)
	for _, s := range t.steps {
		if s.Look != "fault" && s.Look != "healed" && s.Code != StepLostChannel {
			first, last = min(first, s.T), max(last, s.T)
		}
	}
	return f.from <= last+around && (f.to == 0 || f.to >= first)
}

// effectiveFault is a fault that took effect.
type effectiveFault struct {
	ref      int
	kind     string
	call     string // see Run.Calls
	point    string // describes the fault of a sweep's trial, and is "" for the kills and stops of its script
	signal   string // the one with which a sweep has stopped the broker, if it is not SIGTERM
	from, to int64  // to is 0 if the fault never ended
	links    [][2]string
	forGood  bool // it killed a consumer that never started again

	undoesDirectories bool // it is a power loss that can undo changes of directories
}

// effectiveFaults returns the faults that took effect, in order.
func effectiveFaults(events []history.Event, calls map[int]string) (list []effectiveFault) {
	point := "" // of the next fault
	for i := range events {
		e := &events[i]
		if e.What == filepoint.NoteFault {
			point = describeTrial(e.Text)
		}
		if e.Ev != history.Fault {
			continue
		}
		at := slices.IndexFunc(list, func(f effectiveFault) bool { return f.ref == e.Ref })
		switch {
		case e.Edge == history.EdgeEnded && at >= 0:
			list[at].to = e.T
		case e.Edge == history.EdgeEffective:
			if at < 0 {
				at, list = len(list), append(list, effectiveFault{ref: e.Ref, kind: e.What, call: calls[e.Ref], point: point, from: e.T})
				point = ""
			}
			if faults.Kind(e.What) == faults.Stop {
				list[at].signal = e.Text
			}
			list[at].undoesDirectories = e.Text == history.UndoesDirectories
			list[at].links = append(list[at].links, [2]string{e.Target, e.Peer})
		}
	}
	return list
}

// markKillsForGood marks the kills of consumers whose last start in the history precedes the kill.
func markKillsForGood(list []effectiveFault, events []history.Event) {
	lastStart := map[string]int64{}
	for i := range events {
		if e := &events[i]; e.What == history.NoteStarted {
			lastStart[e.Src] = e.T
		}
	}
	for i := range list {
		f := &list[i]
		victim := f.links[0][0]
		role, _ := faults.RoleOf(victim)
		started, isRecorded := lastStart[victim]
		f.forGood = faults.Kind(f.kind) == faults.Kill && role == faults.Consumer && isRecorded && started <= f.from
	}
}

// beginning returns the step at which the fault took effect.
func (f *effectiveFault) beginning() Step {
	spec, _ := faults.Find(faults.Kind(f.kind))
	if f.call != "" && (spec.Kind == faults.Admin || spec.Kind == faults.Command) { // the arguments say what it does
		return newStep(f.from, StepFaultBegan, f.processes(), f.name())
	}
	if f.forGood {
		spec.Does = "the process is killed with SIGKILL, and does not start again"
	}
	if f.signal != "" {
		spec.Does = "the process is stopped with " + f.signal + ", and restarted after it has exited"
	}
	return newStep(f.from, StepFaultBegan, f.processes(), f.name()+": "+cmp.Or(f.point, spec.Does))
}

// threatensData reports whether the fault ends a broker, damages its files or changes the cluster.
func (f *effectiveFault) threatensData() bool {
	spec, _ := faults.Find(faults.Kind(f.kind))
	role, _ := faults.RoleOf(f.links[0][0])
	return role == faults.Broker && (spec.Ends || spec.Loses() || faults.IsOperation(spec.Kind))
}

func (f *effectiveFault) hitsBroker() bool { return slices.ContainsFunc(f.processes(), isBroker) }

func (f *effectiveFault) processes() (list []string) {
	for _, l := range f.links {
		for _, name := range l {
			if name != "" && !slices.Contains(list, name) {
				list = append(list, name)
			}
		}
	}
	slices.SortFunc(list, func(a, b string) int { return cmp.Or(cmp.Compare(side(a), side(b)), cmp.Compare(a, b)) })
	return list
}

// name describes the fault and its targets, such as "power loss of broker-1" or "partition
// between broker-1 and broker-2, broker-3".
func (f *effectiveFault) name() string {
	left := slices.Clone(f.links)
	var parts []string
	for len(left) > 0 {
		// Group the links around the process that appears in most of them.
		hub, most := "", 0
		for _, name := range f.processes() {
			n := 0
			for _, l := range left {
				if l[0] == name || l[1] == name {
					n++
				}
			}
			if n > most {
				hub, most = name, n
			}
		}
		var ends []string
		left = slices.DeleteFunc(left, func(l [2]string) bool {
			if l[0] != hub && l[1] != hub {
				return false
			}
			if l[1] == hub {
				l[0], l[1] = l[1], l[0]
			}
			if l[1] != "" && !slices.Contains(ends, l[1]) {
				ends = append(ends, l[1])
			}
			return true
		})
		if kind := faults.Kind(f.kind); faults.IsAdmin(kind) || kind == faults.Add || kind == faults.Remove || kind == faults.Command {
			parts = append(parts, "("+hub+")") // the broker takes part, but is not the object of the noun
			continue
		}
		if len(ends) == 0 {
			parts = append(parts, "of "+hub)
			continue
		}
		slices.Sort(ends)
		others := strings.Join(ends, ", ")
		if len(ends) > few {
			others = fmt.Sprintf("%d others", len(ends))
		}
		parts = append(parts, "between "+hub+" and "+others)
	}
	return f.noun() + " " + strings.Join(parts, ", ")
}

// noun describes the fault without its targets, such as "power loss".
func (f *effectiveFault) noun() string {
	return strings.TrimSpace(faults.Kind(f.kind).Name() + " " + f.call)
}

// indefiniteName returns the fault's noun with its article, short enough for a headline.
func (f *effectiveFault) indefiniteName() string {
	const longest = 90 // characters
	noun := shorten(f.noun(), longest)
	switch kind := faults.Kind(f.kind); {
	case f.call != "" && kind == faults.Command:
		program, _, _ := strings.Cut(f.call, " ")
		return "the command " + shorten(program, longest)
	case f.call != "" && kind == faults.Admin:
		return "the " + noun
	case slices.Contains([]faults.Kind{faults.Latency, faults.Loss, faults.Reorder, faults.Duplicate, faults.Corrupt, faults.FileDamage, faults.BitRot}, kind):
		return noun
	case kind == faults.FsyncError || strings.IndexAny(noun, "aeiou") == 0:
		return "an " + noun
	}
	return "a " + noun
}
