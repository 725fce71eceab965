package site

import (
	"cmp"
	_ "embed" // the page's template
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/campaign/archive"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/format"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/reports/subject"
)

// Limits on the lists in the page. The folder and "pestle history" have the full data.
const (
	maxRuns      = 50
	maxCampaigns = 50
	maxDecisions = 5
	maxFindings  = 20 // distinct failures shown per campaign and per scenario
	maxParts     = 30 // most recent campaigns shown in a trend chart
	minSlots     = 12 // a trend chart has room for at least this many campaigns
)

// The lock of a campaign on another machine may not be visible here. Such a campaign counts as
// running for these times.
const (
	statusLasts = 30 * time.Second // after it published its status
	recordLasts = 5 * time.Minute  // after its last record, if its release publishes no status
)

//go:embed front.html.tmpl
var frontText string

var frontPage = page.ParseLazily("front", frontText)

// front is the data for the front page template.
type front struct {
	page.Look
	Folder    string
	Refresh   int // page refresh interval, in seconds; 0 while no campaign runs
	Running   []*campaign
	Decisions []decision // newest first
	Campaigns []*campaign
	Runs      []run
	Lines     []line
	Errors    []string // errors from reading the folder
}

// campaign is the page's entry for one campaign directory.
type campaign struct {
	Dir                             string
	State                           string // running, interrupted or done
	Outcome, Word                   string
	Scenarios                       string
	Runs, Passed, Failed, Undecided int64 // Undecided counts inconclusive runs and harness errors
	When                            string
	Error                           string // the harness error that stopped the campaign, if any
	Findings                        []campaignFinding
	Untested                        string // names of the gaps; "" unless the campaign passed

	Total int64  // number of runs that it was asked for; 0 if unknown
	Left  string // expected time until its last run ends; "" if unknown
	Doing string // what it does after its last run

	at time.Time
}

// campaignFinding is the page's entry for one finding of a campaign.
type campaignFinding struct {
	Property, Cause string
	Runs            int64
	Detail          string
	Command         string // command that reproduces the first run with this finding
}

// run is the page's entry for one standalone run directory.
type run struct {
	Dir, Outcome, Word, Scenario, World, Reason, When string
	Seed                                              uint64

	at time.Time
}

// line is the page's entry for a scenario's trend across campaigns.
type line struct {
	archive.Line
	Size     string
	Bars     []bar // trend chart; empty if there is only one campaign
	Findings []trendFinding
}

// trendFinding is the page's entry for a failure that is tracked across campaigns. The Page
// field links to the report of the latest campaign with the failure, or is "" if that
// report does not exist.
type trendFinding struct {
	archive.Finding
	Page string
}

// bar is one campaign's bar in a trend chart. It stacks the share of undecided runs on that
// of failed runs, and is empty if all runs passed.
type bar struct {
	X, W              string // position and width, in percent of the chart
	Failed, Undecided segment
	Title             string
}

// segment is the vertical position and the height of a part of a bar, in percent of the chart.
type segment struct{ Y, H string }

func (s *Site) front(w http.ResponseWriter) {
	v := front{Look: page.NewLook(), Folder: s.folder}
	entries, err := os.ReadDir(s.folder)
	v.addError(err)
	now := time.Now()
	v.add(s.folder, ".", now)
	for _, e := range entries {
		switch {
		case e.IsDir():
			v.add(s.folder, e.Name(), now)
		case e.Type() == fs.ModeSymlink && holdsResults(filepath.Join(s.folder, e.Name())):
			v.addError(fmt.Errorf("%s is a symbolic link, which is not followed; move the directory here, or serve its own folder", e.Name()))
		}
	}
	slices.SortStableFunc(v.Campaigns, func(a, b *campaign) int { return b.at.Compare(a.at) })
	slices.SortStableFunc(v.Runs, func(a, b run) int { return b.at.Compare(a.at) })
	v.Campaigns, v.Runs = v.Campaigns[:min(len(v.Campaigns), maxCampaigns)], v.Runs[:min(len(v.Runs), maxRuns)]
	if len(v.Running) > 0 {
		v.Refresh = 2
	}
	v.Decisions, err = s.decisions()
	v.addError(err)
	v.Decisions = v.Decisions[:min(len(v.Decisions), maxDecisions)]
	s.mu.Lock()
	v.addError(s.archive.Take(s.folder))
	lines, err := s.archive.Lines()
	s.mu.Unlock()
	v.addError(err)
	for _, l := range lines {
		trend := line{Line: l, Bars: bars(l.Parts), Size: format.Counted(l.Runs, "run") + " in " + format.Counted(int64(l.Campaigns), "campaign")}
		if l.Repeats > 0 {
			trend.Size += "; not counted: " + format.Counted(l.Repeats, "repeated run")
		}
		for _, f := range l.Findings[:min(len(l.Findings), maxFindings)] {
			one := trendFinding{Finding: f}
			if _, err := os.Stat(filepath.Join(s.folder, f.Last, reports.ReportName)); err == nil && !f.LastIsGone {
				one.Page = f.Last + "/" + reports.ReportName
			}
			trend.Findings = append(trend.Findings, one)
		}
		v.Lines = append(v.Lines, trend)
	}
	content, err := page.Render(frontPage(), v)
	servePage(w, content, err)
}

func holdsResults(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, stored.ResultsName))
	return err == nil || stored.IsRunDir(dir)
}

// add adds the campaign or the run that a folder has under a name, if any. The name "." is the folder itself.
func (v *front) add(folder, name string, now time.Time) {
	dir := filepath.Join(folder, name)
	if info, err := os.Stat(filepath.Join(dir, stored.ResultsName)); err == nil {
		v.campaign(dir, name, info.ModTime(), now)
	} else {
		v.run(dir, name)
	}
}

func (v *front) addError(err error) {
	if err != nil {
		v.Errors = append(v.Errors, page.Clip(err.Error()))
	}
}

// stateOf returns running, interrupted or done. A campaign is done once its summary has all its records and it
// has withdrawn its status. The times of its files do not tell, because a copy changes them. changed is when its
// records last changed.
func stateOf(dir string, isSummarized bool, changed time.Time, status stored.Status, now time.Time) string {
	active := now.Sub(status.At) <= statusLasts || status.At.IsZero() && now.Sub(changed) <= recordLasts
	switch {
	case stored.IsRunning(dir):
		return "running"
	case isSummarized && status.At.IsZero():
		return "done"
	case active:
		return "running"
	}
	return "interrupted"
}

// summarizes reports whether a campaign's summary counts all records of its seeds.
func summarizes(c result.Campaign, records []result.Record) bool {
	isOutside := func(r result.Record) bool { return r.Seed < c.From || r.Seed-c.From >= c.Seeds }
	newest, _ := time.Parse(time.RFC3339, c.Newest) // the first release did not record it
	isLater := func(r result.Record) bool { return r.At > newest.Unix() && !newest.IsZero() }
	counted := slices.DeleteFunc(slices.Clone(records), isOutside)
	return int64(len(counted)) <= c.Runs.Done && !slices.ContainsFunc(records, isLater)
}

// roughly formats a time that is only an estimate.
func roughly(d time.Duration) string {
	switch minutes := int64(d.Round(time.Minute) / time.Minute); {
	case d < 90*time.Second:
		return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second)
	case minutes < 60:
		return fmt.Sprintf("%d min", minutes)
	default:
		return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
	}
}

// campaign adds the campaign in dir to the page.
func (v *front) campaign(dir, name string, changed, now time.Time) {
	id, records, err := stored.Records(dir)
	if err != nil {
		v.addError(err)
		return
	}
	status := stored.ReadStatus(dir)
	summary, err := result.Read(dir)
	c := &campaign{Dir: name, State: stateOf(dir, err == nil && summarizes(summary, records), changed, status, now), at: changed}
	if newest, err := time.Parse(time.RFC3339, summary.Newest); err == nil && c.State == "done" {
		c.at = newest
	}
	c.When = when(c.at)
	c.Total, c.Doing = status.Total, status.Doing
	if left := status.Left - now.Sub(status.At); status.Doing == "" && left > 0 {
		c.Left = roughly(left)
	}
	for i, s := range id.Scenarios {
		if i > 0 {
			c.Scenarios += ", "
		}
		c.Scenarios += s.Name + " in " + s.World
	}
	for _, setting := range id.Settings {
		c.Scenarios += " --set " + subject.HideSecret(setting)
	}
	worst := reports.Passed
	for _, r := range records {
		c.Runs++
		switch r.Outcome {
		case reports.Passed:
			c.Passed++
		case reports.Failed:
			c.Failed++
			worst = reports.Failed
		default:
			c.Undecided++
			if worst == reports.Passed {
				worst = reports.Inconclusive
			}
		}
	}
	// Passing runs alone do not make a pass: the campaign may have stopped early.
	if c.State == "done" {
		worst, c.Error = summary.Status, summary.Error
	} else if worst == reports.Passed && c.State == "interrupted" {
		worst = reports.Inconclusive
	}
	if worst == reports.Passed && c.State == "done" {
		c.Untested = strings.Join(summary.Untested(), ", ")
	}
	c.Outcome, c.Word = string(worst), page.StatusWord(string(worst))
	for _, f := range result.File(records) {
		first := slices.MinFunc(f.Runs, func(a, b *result.Record) int { return cmp.Compare(a.Seed, b.Seed) })
		one := campaignFinding{Property: f.Property, Cause: f.Cause, Runs: int64(len(f.Runs)), Command: runCommand(id, first)}
		for _, violation := range first.Violations {
			if violation.Property == f.Property && violation.Cause == f.Cause {
				one.Detail = violation.Detail
			}
		}
		if c.Findings = append(c.Findings, one); len(c.Findings) == maxFindings {
			break
		}
	}
	if c.State == "running" {
		v.Running = append(v.Running, c)
	} else {
		v.Campaigns = append(v.Campaigns, c)
	}
}

// runCommand is the command that repeats one run of a campaign.
func runCommand(id *stored.Identity, r *result.Record) string {
	file, world := r.Scenario, ""
	for _, s := range id.Scenarios {
		if s.Name == r.Scenario {
			file, world = cmp.Or(s.File, s.Name), s.World
		}
	}
	return result.RunCommand(file, world, r.Seed, id.Settings)
}

func (v *front) run(dir, name string) {
	verdict, err := stored.ReadVerdict(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return // not a run directory, or the run has not finished
	}
	if err != nil {
		v.addError(err)
		return
	}
	at, _ := time.Parse(time.RFC3339, verdict.Started) // a run without a start time sorts as the oldest
	v.Runs = append(v.Runs, run{
		Dir: name, Outcome: string(verdict.Status), Word: page.StatusWord(string(verdict.Status)),
		Scenario: verdict.Scenario, World: verdict.World, Seed: verdict.Seed, Reason: verdict.Reason, When: when(at), at: at,
	})
}

func when(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// bars lays out a trend chart: one bar of equal width per campaign, with a height
// proportional to its failure rate.
func bars(parts []archive.Part) (list []bar) {
	if len(parts) < 2 {
		return nil
	}
	parts = parts[max(0, len(parts)-maxParts):]
	percent := func(part, whole float64) string { return strconv.FormatFloat(100*part/whole, 'f', 2, 64) }
	slots := float64(max(len(parts), minSlots))
	for i, p := range parts {
		stacked := func(runs, below int64) segment {
			return segment{Y: percent(float64(p.Runs-below-runs), float64(p.Runs)), H: percent(float64(runs), float64(p.Runs))}
		}
		title := fmt.Sprintf("%s, %s: %d of %s failed", p.Dir, when(time.Unix(p.At, 0)), p.Failed, format.Counted(p.Runs, "run"))
		if p.Undecided > 0 {
			title += fmt.Sprintf(", %d undecided", p.Undecided)
		}
		list = append(list, bar{
			X: percent(float64(i), slots), W: percent(0.8, slots), Failed: stacked(p.Failed, 0), Undecided: stacked(p.Undecided, p.Failed), Title: title,
		})
	}
	return list
}
