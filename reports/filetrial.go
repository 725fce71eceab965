package reports

import (
	"slices"

	"pestle/history"
	"pestle/internal/filepoint"
	"pestle/scenarios"
)

// FileTrial describes one run of a sweep of a broker's file operations.
type FileTrial struct {
	Name string `json:"name,omitempty"` // as for the key files.only; "" for a run without a fault
	Seed uint64 `json:"seed"`           // the seed that drew its settings
	Met  string `json:"met,omitempty"`  // its name with the step in which the fault really happened; "" if the point was not reached

	Before []string `json:"before,omitempty"` // in a failed run, the operations just before the fault, and the one that got it
	Points []string `json:"points,omitempty"` // in a run without a fault, the points that the broker passed
	Mapped []string `json:"mapped,omitempty"` // in such a run, the files that the broker mapped into its memory
	Beyond int      `json:"beyond,omitempty"` // the number of further points, for which there is no room
}

const (
	// shownOperations is the length of FileTrial.Before.
	shownOperations = 6
	// maxRepeats limits the points with one operation, path and step, which a loop can make by the thousand.
	maxRepeats = 100
	// maxPointBytes keeps the points within a campaign's record of the run.
	maxPointBytes = 600_000
)

// readFileTrial returns what a history says about its trial, or nil if the plan has none.
func readFileTrial(plan scenarios.Plan, failed bool, walk func(func(*history.Event) error) error) *FileTrial {
	if plan.Files == nil {
		return nil
	}
	wanted, _ := filepoint.ParseTrial(plan.Files.Only) // a pattern gives the trial without a fault
	t := &FileTrial{Name: wanted.String(), Seed: plan.Seed}
	var passed []history.Event
	_ = walk(func(e *history.Event) error { // the checker reports a damaged history
		switch {
		case e.What == filepoint.NotePoint:
			passed = append(passed, *e)
		case e.What == filepoint.NoteFault:
			t.Met = e.Text
		case e.What == filepoint.NoteMapped && t.Name == "" && !slices.Contains(t.Mapped, e.Text):
			t.Mapped = append(t.Mapped, e.Text)
		}
		return nil
	})
	if t.Name == "" {
		t.addPoints(passed)
	}
	if t.Met != "" && failed {
		t.addOperations(passed[max(0, len(passed)-shownOperations):])
	}
	return t
}

func (t *FileTrial) addPoints(notes []history.Event) {
	size := 0
	for _, e := range notes {
		point, err := filepoint.ParsePoint(e.Text)
		if err != nil || point.Count > maxRepeats || size > maxPointBytes {
			t.Beyond++
			continue
		}
		size += len(e.Text)
		t.Points = append(t.Points, e.Text)
	}
}

func (t *FileTrial) addOperations(notes []history.Event) {
	for _, e := range notes {
		if point, err := filepoint.ParsePoint(e.Text); err == nil {
			t.Before = append(t.Before, string(point.Op)+" "+e.Pos)
		}
	}
}

// blame makes the trial's fault the cause in a diagnosis, if the fault happened. t may be nil.
func (t *FileTrial) blame(d *Diagnosis, who, harm string) {
	if t == nil {
		return
	}
	if met, err := filepoint.ParseTrial(t.Met); err == nil {
		d.Sentence = "After " + met.Describe() + ", " + who + " " + harm + "."
		d.Operations = t.Before
	}
}

// describePoint names the value of after.point in a sentence.
func describePoint(point string) string {
	if filepoint.IsTrigger(point) {
		return "the file operation " + point
	}
	return "the code point " + point
}

// describeTrial returns the words of a timeline for the trial with a name, or "" if the name is invalid.
func describeTrial(name string) string {
	trial, err := filepoint.ParseTrial(name)
	if err != nil {
		return ""
	}
	return "the trial's fault, " + trial.Describe()
}
