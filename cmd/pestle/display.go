package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/gate"
	"pestle/campaign/shrink"
	"pestle/internal/cli"
	"pestle/internal/format"
	"pestle/reports/page"
	"pestle/run/driver"
)

// display shows progress. On a terminal it redraws a single line in place; on other outputs
// it prints a new line periodically.
type display struct {
	*cli.Progress
	phase string
	acks  int64 // ack count at the last update, used to compute the rate

	brief    bool          // leave as few lines as possible, so that a passing run fits on one screen
	statuses int           // number of lines that announced a slow step
	reported time.Duration // the age of this run when a brief display last printed its progress

	dir      string   // the directory of the run, as the user would type it; "" if the run is not kept
	found    []string // the fingerprints of the findings that have been printed; in a campaign, their lines
	waits    waitLog
	hopeless bool // the note that the gate cannot turn green has been printed
	busy     bool // the note about a busy machine has been printed

	listed time.Duration // the age of the campaign when a terminal last got the lines of its runs
}

func newDisplay(out io.Writer) *display {
	return &display{Progress: cli.NewProgress(out)}
}

// Limits on what a single run prints before its summary, unless --verbose is set.
const (
	maxStatusLines = 3 // lines about slow steps and progress, if the output is not a terminal
	maxNoteLines   = 6
	// In a log file, a run without --verbose reports its progress after firstDelay, and then once in each
	// briefDelay. The output of a typical run therefore stays short.
	firstDelay = 10 * time.Second
	briefDelay = time.Minute
)

// campaignInterval is the time between two permanent reports of a campaign's progress. It leaves a busy
// machine some room to print one every 30 s.
const campaignInterval = 25 * time.Second

// newRunDisplay returns the display for a single run.
func newRunDisplay(out io.Writer, verbose bool) *display {
	d := newDisplay(out)
	d.brief, d.Erase = !verbose, !verbose
	return d
}

// status announces a slow step. A brief display shows it only until the next update on a
// terminal, and prints at most maxStatusLines of them on other outputs. A note always stays.
func (d *display) status(text string) {
	switch {
	case strings.HasPrefix(text, "note: "):
		d.Line("%s", text)
	case d.brief && d.Terminal:
		d.Redraw(text)
	case !d.brief || d.statuses < maxStatusLines:
		d.statuses++
		d.Line("%s", text)
	}
}

// notes prints the notes about a scenario. A brief display prints at most maxNoteLines.
func (d *display) notes(text string) {
	lines := slices.Collect(strings.Lines(text))
	if d.brief && len(lines) > maxNoteLines {
		omitted := len(lines) - (maxNoteLines - 1)
		lines = append(lines[:maxNoteLines-1], fmt.Sprintf("note: %d more lines are hidden; --verbose shows them", omitted))
	}
	for _, line := range lines {
		d.Line("%s", strings.TrimSuffix(line, "\n"))
	}
}

// findings prints those up to latest that are new, each after a label and followed by a remark.
func (d *display) findings(latest *driver.Finding, label, remark string) {
	if latest == nil || d.dir == "" || slices.Contains(d.found, latest.Fingerprint) {
		return
	}
	d.findings(latest.Earlier, label, remark)
	d.found = append(d.found, latest.Fingerprint)
	if latest.OfBrokers {
		d.Line("%-10s %s", label, latest.Brief())
	} else {
		which := "--all-faults"
		if latest.Trial != "" {
			which = "--only " + format.Quoted(latest.Trial)
		}
		d.Line("%-10s %s.%s", label, format.Printable(format.UpperFirst(latest.Text)), remark)
		d.Line("           %s %s", page.ReplayCommand(d.dir), format.Printable(which))
	}
	if len(d.found) == 1 {
		d.Line("           The run goes on. Ctrl-C ends it, and writes the report.")
	}
}

// progress shows a run's findings and progress. Updates within one phase are rate-limited.
func (d *display) progress(p driver.Progress) {
	d.findings(p.Found, "found", "")
	d.findings(p.Suspected, "suspected", " This may still clear in the replay. The fault does not count as passed.")
	if p.Busy != "" && !d.busy {
		d.busy = true
		d.Line("note: the machine is busy: %s", p.Busy)
	}
	if d.waits.isNews(p.Wait) {
		d.Line("waiting    %s", describeWait(p.Wait))
	}
	if d.brief && !d.Terminal {
		due := d.reported.Truncate(briefDelay) + briefDelay
		if d.reported == 0 {
			due = firstDelay
		}
		if p.Elapsed < d.reported { // a new run of the same command starts over
			d.reported = 0
		} else if p.Elapsed >= due {
			d.reported = p.Elapsed
			d.Line("%s", briefProgress(p))
		}
		return
	}
	now := time.Now()
	since := now.Sub(d.Shown)
	if since < d.Interval() && p.Phase == d.phase {
		return
	}
	rate := int64(0)
	if since > 0 && !d.Shown.IsZero() {
		rate = (p.Acks - d.acks) * int64(time.Second) / int64(since)
	}
	elapsed := fmt.Sprintf("%3.0f", p.Elapsed.Seconds())
	if p.Elapsed <= p.Total { // the time that a run waits for its brokers is not in the total
		elapsed += fmt.Sprintf("/%.0f", p.Total.Seconds())
	}
	text := fmt.Sprintf("%-8s %s s  %d acks (%d/s), %d deliveries, faults %d/%d", p.Phase, elapsed, p.Acks, rate, p.Consumes, p.Faults, max(p.Faults, p.Planned))
	switch {
	case waitingFor(p) != "" && d.Terminal: // a line that wraps cannot be redrawn
		text = fmt.Sprintf("%-8s %s s  %.58s", p.Phase, elapsed, waitingFor(p))
	case waitingFor(p) != "":
		text += "; " + waitingFor(p)
	}
	d.Redraw(text)
	d.Shown, d.phase, d.acks = now, p.Phase, p.Acks
}

// briefProgress returns the progress line for a log file.
func briefProgress(p driver.Progress) string {
	text := fmt.Sprintf("%s phase, %.0f s elapsed", p.Phase, p.Elapsed.Seconds())
	if p.Planned > 0 {
		text += fmt.Sprintf(", %d of %d planned faults", p.Faults, max(p.Faults, p.Planned))
	}
	p.Episode = cmp.Or(p.Episode, p.Activity)
	return strings.TrimSuffix(text+"; "+waitingFor(p), "; ")
}

// waitingFor says what holds up a run, or else which standard fault or episode is in progress. It may return "".
func waitingFor(p driver.Progress) string {
	doing := cmp.Or(p.Trial, p.Episode)
	switch {
	case p.Waiting != "":
		doing = "waiting for " + p.Waiting
	case p.Wait.For != "":
		doing = strings.TrimSuffix("waiting "+describeWait(p.Wait)+"; "+countFaultsLeft(p), "; ")
	case p.Trial != "":
		doing = countFaultsLeft(p) + ", now " + p.Trial
	}
	if p.Failed != "" {
		return strings.TrimSuffix("FAILS "+p.Failed+"; "+doing, "; ")
	}
	return doing
}

// countFaultsLeft counts the standard fault in progress and those after it. It returns "" between faults.
func countFaultsLeft(p driver.Progress) string {
	if p.Trial == "" {
		return ""
	}
	return format.Counted(int64(p.TrialsLeft)+1, "fault") + " left"
}

// campaign shows a campaign's progress. Updates are rate-limited, but a run's first violation is shown at once.
func (d *display) campaign(p fleet.Progress) {
	for _, violation := range p.Violations() {
		if !slices.Contains(d.found, violation) {
			d.found = append(d.found, violation)
			d.Line("%-10s %s", "found", violation)
		}
	}
	p = p.WithoutViolations()
	if p.Done < p.Total && !d.hopeless && gate.RulesOutGreen(p.Total, p.Failed, p.Inconclusive-p.Overloaded) {
		d.hopeless = true
		d.Line("note: %s, so the default gate can no longer turn green", describeSetbacks(p))
	}
	now, interval := time.Now(), d.Interval()
	if !d.Terminal {
		interval = campaignInterval
	}
	if now.Sub(d.Shown) < interval && p.Doing == d.phase {
		return
	}
	d.Shown, d.phase = now, p.Doing
	if p.Doing != "" {
		text := p.Doing
		if p.Detail != "" {
			text += ": " + p.Detail
		}
		d.Redraw(text)
		return
	}
	if p.Runs != "" && d.Terminal && p.Elapsed >= d.listed+campaignInterval { // several lines cannot be redrawn
		d.listed = p.Elapsed
		d.Redraw(campaignProgress(p))
		d.Line("%s", indentRuns(p.Runs))
	}
	d.Redraw(campaignProgress(p))
	if p.Runs != "" && !d.Terminal {
		d.Line("%s", indentRuns(p.Runs))
	}
}

func indentRuns(lines string) string { return "  " + strings.ReplaceAll(lines, "\n", "\n  ") }

// campaignProgress returns the progress line of a campaign that is running seeds.
func campaignProgress(p fleet.Progress) string {
	var pace []string
	if p.Running > 1 {
		pace = append(pace, fmt.Sprintf("%d at once", p.Running))
	}
	switch {
	case p.PerRun > time.Second:
		pace = append(pace, format.Span(int64(p.PerRun))+" per run")
	case p.PerRun > 0:
		pace = append(pace, fmt.Sprintf("%.1f/s", 1/p.PerRun.Seconds()))
	}
	if p.Left > 0 {
		pace = append(pace, fmt.Sprint(p.Left.Round(time.Second), " left"))
	}
	runs := strings.TrimSpace(fmt.Sprintf("%d/%d runs  %s", p.Done, p.Total, strings.Join(pace, ", ")))
	text := fmt.Sprintf("%s  %d failed, %d inconclusive", runs, p.Failed, p.Inconclusive)
	if p.Errors > 0 {
		text += fmt.Sprintf(", %d with a harness error", p.Errors)
	}
	return text + ", " + format.Counted(int64(p.Findings), "finding")
}

// describeSetbacks counts a campaign's failed runs, or else its inconclusive ones.
func describeSetbacks(p fleet.Progress) string {
	if p.Failed > 0 {
		return fmt.Sprintf("%d of %s failed", p.Failed, format.Counted(p.Total, "run"))
	}
	return fmt.Sprintf("%d of %s ended inconclusive", p.Inconclusive, format.Counted(p.Total, "run"))
}

// expectedSweep returns a line that says how long a whole sweep takes, and the part that will run.
func expectedSweep(o fleet.SweepOutlook) string {
	text := fmt.Sprintf("%s: the whole sweep has %s, and takes about %s", o.Scenario, format.Counted(o.Trials, "trial"), roughly(o.PerTrial*time.Duration(o.Trials)))
	if o.Chosen < o.Trials {
		text += fmt.Sprintf("; this campaign runs %s, in about %s", format.Number(o.Chosen), roughly(o.PerTrial*time.Duration(o.Chosen)))
	}
	return text
}

// expectedDuration returns a line that says how long a campaign's open runs will take, and how
// many of them fit into its budget. A budget of 0 means none.
func expectedDuration(runs int64, expected, budget time.Duration) string {
	text := fmt.Sprintf("expected duration: about %s for %s", roughly(expected), format.Counted(runs, "run"))
	if budget > 0 && expected > budget {
		text += fmt.Sprintf("; --budget %s ends the campaign after about %s", roughly(budget), format.Counted(int64(float64(runs)*budget.Seconds()/expected.Seconds()), "run"))
	}
	return text
}

// roughly formats an estimated duration: 40 s, 12 min, 4 h 27 min.
func roughly(d time.Duration) string {
	switch minutes := int64(d.Round(time.Minute).Minutes()); {
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", max(1, d.Seconds()))
	case minutes < 120:
		return fmt.Sprintf("%d min", minutes)
	default:
		return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
	}
}

// searchEstimate says how long shrinking will take with real processes.
func (d *display) searchEstimate(e shrink.Estimate) {
	if e.Within > 0 {
		d.Line("searching in the %s world for at most %s; --within changes that limit", e.World, roughly(e.Within))
	} else {
		d.Line("expected duration: up to about %s for %d runs of %s in the %s world; smaller plans run faster",
			roughly(e.OneRun*time.Duration(e.Runs)), e.Runs, roughly(e.OneRun), e.World)
	}
	d.Line("Ctrl-C ends the search, and saves its best result so far")
}

// search shows the progress of shrinking a failing run. Updates are rate-limited.
func (d *display) search(p shrink.Progress) {
	now, interval := time.Now(), d.Interval()
	if d.brief && !d.Terminal { // the lines of a short search would push the verdict off the screen
		interval = briefDelay / 2
		if p.CPU < interval {
			return
		}
	}
	if now.Sub(d.Shown) < interval && (d.Terminal || d.brief || p.Step == d.phase) {
		return
	}
	d.Shown, d.phase = now, p.Step
	effort := fmt.Sprintf("%.1f s CPU", p.CPU.Seconds())
	if p.Left > 0 {
		effort = "about " + roughly(p.Left) + " left"
	} else if p.Limit > 0 {
		effort = "at most " + roughly(p.Limit) + " left"
	}
	d.Redraw(fmt.Sprintf("smallest so far: %s, %s (%s, %s); step: %s", format.Counted(int64(p.Best.Faults), "fault"),
		format.Counted(int64(p.Best.Messages), "message"), format.Counted(int64(p.Runs), "run"), effort, p.Step))
}
