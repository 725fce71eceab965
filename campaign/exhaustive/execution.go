package exhaustive

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/internal/textfile"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/sim/explore"
)

// FileName is the file in which Save keeps an execution.
const FileName = "schedule.json"

const (
	maxFileSize = 64 << 20
	// maxDetails limits the frames and disk operations that are drawn, because a livelock has
	// thousands. It applies anew after each deviation.
	maxDetails = 400
)

// Save writes an execution and its page to a directory.
func Save(dir string, e *explore.Execution) error {
	text, err := json.MarshalIndent(e, "", "\t")
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err == nil {
		err = page.Replace(filepath.Join(dir, FileName), append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("save the schedule %s: %w", e.Schedule, err)
	}
	scene, err := explore.FindScene(e.Schedule.Scene)
	if err != nil {
		return err
	}
	return reports.WriteScheduleHTML(dir, reports.Schedule{
		Name: e.Schedule.String(), Headline: headline(e), Failed: e.Violation != nil, About: scene.About, Command: ReplayCommand(e), Story: storyOf(e),
	})
}

// Load reads the execution that Save wrote to a directory.
func Load(dir string) (*explore.Execution, error) {
	path := filepath.Join(dir, FileName)
	text, err := textfile.Read(path, maxFileSize)
	if err != nil {
		return nil, err
	}
	var e explore.Execution
	if err = json.Unmarshal(text, &e); err == nil {
		_, err = explore.FindScene(e.Schedule.Scene) // the field may be missing
	}
	if err == nil && e.Violation == nil && len(e.Steps) == 0 {
		err = fmt.Errorf("it has no steps; to write it again, run: %s", ReplayCommand(&e))
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return &e, nil
}

// ReplayCommand returns the command line that repeats an execution.
func ReplayCommand(e *explore.Execution) string {
	return "pestle explore --replay " + e.Schedule.String()
}

func headline(e *explore.Execution) string {
	with := fmt.Sprintf("in the scene %s with %s", e.Schedule.Scene, deviations(len(e.Schedule.Deviations)))
	if v := e.Violation; v != nil {
		return fmt.Sprintf("%s (%s) fails %s", v.Property, v.Code, with)
	}
	return "no violation " + with
}

// Describe returns the steps and the result of an execution, for a terminal. Only with details
// does it list frames and disk operations.
func Describe(e *explore.Execution, details bool) string {
	var b strings.Builder
	for _, s := range e.Steps {
		if s.IsDetail() {
			s.Text = strings.TrimSuffix("  "+s.At+" → "+s.To, " → ") + ": " + s.Text
		}
		if details || !s.IsDetail() {
			fmt.Fprintf(&b, "%8.3f s  %s\n", float64(s.T)/1e9, format.Printable(s.Text))
		}
	}
	if e.Violation == nil {
		return b.String() + "\nPASS  " + headline(e) + "\n"
	}
	return b.String() + "\nFAIL  " + format.Printable(headline(e)) + "\n      " + format.Printable(e.Violation.Detail) + "\n"
}

// looks maps the kinds of steps to the styles of reports.Step.
var looks = map[string]string{
	"deviation": "fault", "script": "bad", "refusal": "bad", "healed": "healed",
	"request": "attempt", "ack": "ack", "delivery": "consume", "disk": "stored",
}

func storyOf(e *explore.Execution) (story reports.Story) {
	details := 0
	for _, s := range e.Steps {
		step := reports.Step{T: s.T, At: []string{s.At}, To: s.To, Look: cmp.Or(looks[string(s.Kind)], "note"), Text: s.Text}
		if step.Look == "fault" {
			details, story.Faults = 0, append(story.Faults, s.Text)
		}
		if s.IsDetail() {
			if details++; details > maxDetails {
				continue
			} else if details == maxDetails {
				step = reports.Step{T: s.T, Look: "note", Text: "Further frames and disk operations are listed only in " + FileName + "."}
			}
		}
		story.Steps, story.Lanes = append(story.Steps, step), append(story.Lanes, s.At, s.To)
	}
	rank := func(lane string) int { // those who send requests come first
		return slices.IndexFunc([]string{"broker", "consumer"}, func(role string) bool { return strings.HasPrefix(lane, role) })
	}
	slices.SortFunc(story.Lanes, func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
	story.Lanes = slices.DeleteFunc(slices.Compact(story.Lanes), func(lane string) bool { return lane == "" })
	if e.Violation != nil {
		story.What = e.Violation.Detail
		story.Steps = append(story.Steps, reports.Step{T: e.Elapsed, Look: "proof", Text: story.What})
	}
	return story
}
