package reports

import (
	_ "embed" // the page's template
	"path/filepath"

	"pestle/checker"
	"pestle/reports/page"
)

//go:embed schedule.html.tmpl
var scheduleText string

var schedulePage = page.ParseLazily("schedule", storyText+scheduleText)

// Schedule is one execution of an exhaustive search (pestle explore).
type Schedule struct {
	Name     string // the schedule as text
	Failed   bool
	Headline string
	About    string // description of the scene
	Command  string // the command line that replays the schedule
	Story    Story  // its Faults are the deviations
}

// WriteScheduleHTML writes report.html for a schedule to dir.
func WriteScheduleHTML(dir string, s Schedule) error {
	status := string(checker.Pass)
	if s.Failed {
		status = string(checker.Fail)
	}
	content, err := page.Render(schedulePage(), struct {
		page.Look
		Schedule
		Status, Glyph string
		Commands      []fact
		Picture       *picture
	}{page.NewLook(), s, status, page.Glyph(status), []fact{{"Replay it exactly", s.Command}}, newPicture(s.Story, nil)})
	if err != nil {
		return err
	}
	return page.Replace(filepath.Join(dir, ReportName), content)
}
