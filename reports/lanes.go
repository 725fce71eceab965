package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/format"
	"pestle/reports/page"
)

// lanes adds a row to the timeline chart for each process that was hit by a fault or exited
// unexpectedly, and one for the administrative calls.
func (t *timeline) lanes(s scale, events []history.Event, list []fault) {
	byTarget := map[string][]mark{}
	t.Kinds = kindsOf(events, list)
	look := func(kind string) key {
		return t.Kinds[slices.IndexFunc(t.Kinds, func(k key) bool { return k.kind == kind })]
	}
	drawn, left := 0, 0
	add := func(target string, m mark) {
		if drawn == maxMarks {
			left++
			return
		}
		drawn++
		byTarget[target] = append(byTarget[target], m)
	}
	end := s.origin + s.elapsed(s.length())
	for _, f := range list {
		if !f.effective {
			continue
		}
		to := f.to
		if !f.ended {
			to = end
		}
		kind := look(f.Kind)
		add(f.Target, mark{
			at: f.from, X: s.at(f.from), W: s.span(f.from, to), Class: kind.Class, Label: kind.Letter + strconv.Itoa(f.Ref),
			Title: page.Clip(fmt.Sprintf("%s (fault %d) on %s at %s, duration: %s", f.Kind, f.Ref, f.Target, format.Clock(f.from-s.origin), f.Length)),
			Href:  "#" + f.Anchor,
		})
	}
	for i := range events {
		if e := &events[i]; e.Ev == history.Note && e.What == history.NoteExited {
			kind := look(exit)
			add(e.Target, mark{
				at: e.T, X: s.at(e.T), W: "0", Class: kind.Class, Label: kind.Letter,
				Title: page.Clip(fmt.Sprintf("%s exited unexpectedly at %s: %s", e.Target, format.Clock(e.T-s.origin), e.Text)),
			})
		}
	}
	for _, c := range adminCalls(events) {
		add(adminLane+"s", c.mark(s, look(adminLane)))
	}
	targets := make([]string, 0, len(byTarget))
	for target := range byTarget {
		targets = append(targets, target)
	}
	slices.Sort(targets)
	for _, target := range targets {
		if len(t.Lanes) == maxLanes {
			left += len(byTarget[target])
			continue
		}
		t.Lanes = append(t.Lanes, lane{Name: page.Clip(target), Marks: s.legible(byTarget[target], 1)})
	}
	if left > 0 {
		t.Left = "The chart omits " + format.Counted(int64(left), "fault") + "; faults.ndjson lists them all"
	}
}

// exit is the legend entry for a broker that exited without an injected fault.
const exit = "unexpected exit"

// kindsOf returns a legend entry for each kind of fault in the history, sorted by name.
func kindsOf(events []history.Event, list []fault) (kinds []key) {
	add := func(kind string) {
		if !slices.ContainsFunc(kinds, func(k key) bool { return k.kind == kind }) {
			kinds = append(kinds, key{kind: kind, Name: page.Clip(kind)})
		}
	}
	for _, f := range list {
		if f.effective {
			add(f.Kind)
		}
	}
	if slices.ContainsFunc(events, func(e history.Event) bool { return e.Ev == history.Note && e.What == history.NoteExited }) {
		add(exit)
	}
	if len(adminCalls(events)) > 0 {
		add(adminLane)
	}
	slices.SortFunc(kinds, func(a, b key) int { return cmp.Compare(a.kind, b.kind) })
	for i := range kinds {
		kinds[i].Letter = letters(kinds[i].kind, kinds[:i])
		kinds[i].Class = "tint" + strconv.Itoa(i%tints)
	}
	return kinds
}

const tints = 10 // number of colours that the style sheet defines for fault kinds

// letters returns a short label for a fault kind, so that readers need not rely on colour.
// The label is the kind's first letter, plus a later letter if the first alone is taken.
func letters(kind string, taken []key) string {
	first, rest := strings.ToUpper(kind[:1]), kind[1:]
	free := func(letter string) bool {
		return !slices.ContainsFunc(taken, func(k key) bool { return k.Letter == letter })
	}
	if free(first) {
		return first
	}
	for _, r := range rest {
		if free(first + string(r)) {
			return first + string(r)
		}
	}
	return first
}

// legible sorts the chart's markers by time, and puts each label on the first of some lines where it
// overlaps no other. It removes a label that fits on none.
func (s scale) legible(marks []mark, lines int) []mark {
	slices.SortStableFunc(marks, func(a, b mark) int { return cmp.Compare(a.at, b.at) })
	const labels = 24 // labels that fit side by side on a narrow page
	freeFrom := make([]int64, lines)
	for i := range marks {
		m := &marks[i]
		line := slices.IndexFunc(freeFrom, func(t int64) bool { return t <= m.at })
		if line < 0 {
			m.Label = ""
			continue
		}
		m.Line = line
		freeFrom[line] = s.origin + s.elapsed(s.offset(m.at)+s.length()/labels)
	}
	return marks
}
