package reports

import (
	_ "embed" // the page's template
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports/figures"
	"pestle/reports/page"
	"pestle/scenarios"
	"pestle/services/report"
)

// ReportName is the report's file name in a run directory.
const ReportName = rundir.ReportName

//go:embed run.html.tmpl
var runText string

// storyText defines the templates that the pages of a run and of a schedule share.
//
//go:embed story.html.tmpl
var storyText string

var runPage = page.ParseLazily("run", storyText+report.Templates+runText)

// WriteHTML atomically writes report.html into the run directory. Call it last, because the
// page lists the other files in the directory.
func WriteHTML(dir string, run Run, plan scenarios.Plan, verdict checker.Verdict, x *Extract) error {
	files, err := listFiles(dir)
	if err != nil {
		return fmt.Errorf("write the report of run %s: %w", run.ID, err)
	}
	content, err := render(dir, run, plan, verdict, x, files)
	if err != nil {
		return fmt.Errorf("write the report of run %s: %w", run.ID, err)
	}
	return page.Replace(filepath.Join(dir, ReportName), content)
}

// view is the data for the page's template.
type view struct {
	page.Look

	Run      Run
	Outcome  string
	Word     string
	Glyph    string
	Headline string
	Release  string   // name and version of the system under test
	Violated string   // the violated properties, if the headline is a diagnosis
	Warnings []string // see Run.Warnings; also the limits of a client program
	Remedies []string // for the violation in the headline
	Further  []string // the remedies for other findings
	Known    knownView
	Blame    *Explanation // of the violation in the headline; may be nil
	Caveat   string       // a warning about the parts that a failed run did not test well
	Warning  string       // set if the run passed but most planned faults did not take effect
	Untested []string     // the names of the untested hazards and of the gaps
	Gaps     []gap.Gap
	Commands []fact // suggested next commands
	Tiles    []tile
	Figures  *figures.Figures // nil if they say nothing about what was tested
	Plots    *clientPlots     // nil without Figures

	Properties    []propertyView
	NotApplicable []propertyView   // properties that do not apply to this run
	Excuses       []checker.Excuse // causes that the properties' obligations name
	Claims        []checker.Claim
	Hazards       Hazards
	Timeline      *timeline // nil when the history is empty
	What          string    // this run's violation in one sentence
	InCampaign    bool
	InRun         bool            // it is the smallest run in the directory of a larger one
	Suspects      map[string]bool // the URL fragments of their rows
	Picture       *picture        // nil when there is no violation
	OwnPicture    *picture        // this run's steps, if Picture has those of a smaller run that was first sought in the simulator; otherwise nil
	Groups        []group
	Service       *report.Page // nil without an application of the user's
	State         *stateView   // nil when the brokers were not asked
	Logs          *logsView    // nil when the brokers logged no warning or error
	Setup         *setupView   // nil when no settings were read
	Episodes      []episodeRow
	WorstEpisode  *episodeRow // the one with the longest outage, or nil
	Faults        []fault
	MoreFaults    int
	Facts         []fact
	Files         []file
}

type tile struct{ Number, Name string }

type fact struct{ Name, Text string }

type propertyView struct {
	Slug, Statement, Class string
	Required               bool
	Status, Word, Glyph    string
	Reason                 string
	Exposure               []exposed
	Obligations, Bounds    string // empty in verdicts of older releases
	Violations             int64
	checked, excused       int64  // numbers of obligations
	Anchor                 string // URL fragment of the first violation shown; empty if there is none
}

type exposed struct {
	Count   string
	Name    string
	Missing bool // the count is zero and the property is inconclusive
}

func render(dir string, run Run, plan scenarios.Plan, verdict checker.Verdict, x *Extract, files []file) ([]byte, error) {
	events := x.Lines
	outcome := string(run.Outcome(verdict))
	rows := faultRows(plan, run, events)
	logs := run.Diagnosis.unquotedLogs(run.BrokerLogs)
	v := view{
		Look: page.NewLook(),
		Run:  run, Outcome: outcome, Word: page.StatusWord(outcome), Glyph: page.Glyph(outcome), Headline: page.Clip(headline(run, verdict)),
		Tiles:  tiles(x.Totals, events, rows, run.Faults),
		Setup:  newSetupView(run.Setup),
		Claims: verdict.Claims, Hazards: run.hazards(verdict), Excuses: usedExcuses(verdict.Properties),
		Groups: newFindings(plan, verdict, run.Diagnosis, events, rows),
		Faults: rows[:min(len(rows), maxFaultRows)], MoreFaults: max(0, len(rows)-maxFaultRows),
		Facts: facts(run, plan), Episodes: episodeRows(run, x, rows),
		Files: files, Service: run.service(verdict).Page(),
		Logs:  newLogsView(logs),
		State: newStateView(run, verdict),
	}
	if v.Warnings = slices.Clone(run.Warnings); run.Client.limit() != "" {
		v.Warnings = append(v.Warnings, run.Client.limit())
	}
	v.Remedies, v.Further = run.splitRemedies(verdict)
	if advice := run.adviceOnUsersProgram(verdict); advice != "" && outcome == string(Failed) {
		v.Remedies = append(slices.Clip(v.Remedies), advice)
	}
	if v.Service != nil {
		v.Service.Hints = v.Further
	}
	if s := newSummary(dir, run, verdict, SummaryOptions{}); !s.testedNothing() {
		v.Untested, v.Gaps = s.notTested(nil), s.gaps()
	}
	v.Known = run.knownView(verdict)
	v.Blame = run.mainExplanation(verdict)
	v.Suspects = map[string]bool{}
	for _, s := range v.Blame.Likeliest() {
		v.Suspects[s.Anchor()] = true
	}
	v.InCampaign, v.InRun = isInCampaign(dir), run.Shrunk && isInRun(dir)
	v.Release = page.Clip(run.release())
	v.Caveat = page.Clip(run.caveat(verdict))
	if outcome == string(Passed) {
		v.Warning = run.Faults.warning()
	}
	anchors := map[string]string{}
	var found []finding
	for _, g := range v.Groups {
		found = append(found, g.Findings...)
		if len(g.Findings) > 0 {
			anchors[g.Slug] = g.Findings[0].Anchor
		}
	}
	if len(events) > 0 {
		t := newTimeline(x, rows, found)
		s := newScale(events, x.quietWaits()...)
		t.logLanes(s, logs)
		if v.Figures = run.shownFigures(); v.Figures != nil {
			v.Plots = newClientPlots(s, x, t, v.Figures, v.Episodes)
			v.WorstEpisode = episodeOf(v.Figures.Outage, v.Episodes)
			t.Charts = t.Charts[1:] // the plots have the throughput
		}
		v.Timeline = &t
	}
	if story, ok := NewStory(run, verdict, events); ok {
		v.Picture = newPicture(story, nil)
		v.What = story.What
	}
	if run.Smallest != nil {
		if run.Simulation != nil {
			v.OwnPicture = v.Picture
		}
		v.Picture = newPicture(run.Smallest.Story, run.Smallest)
	}
	for _, p := range causesFirst(verdict) {
		if one := viewProperty(p, anchors[p.Slug]); p.Status == checker.NotApplicable {
			v.NotApplicable = append(v.NotApplicable, one)
		} else {
			v.Properties = append(v.Properties, one)
		}
	}
	if IsOtherBroker(plan.Target.Kind) {
		v.dropInapplicable()
	}
	if d := run.Diagnosis; d != nil {
		v.Headline, v.Violated = page.Clip(d.Sentence), page.Clip(format.UpperFirst(run.Reason(verdict))+".")
		d.removeQuoted(&v)
	}
	dir = fromHere(dir)
	if command := run.episodeCommand(dir, verdict); command != "" {
		v.Commands = []fact{{"Replay only the suspected episode", command}}
	}
	v.Commands = append(v.Commands, commands(dir, run, found)...)
	if _, first, _ := Subject(verdict); first.Trial != "" && run.VM == nil {
		v.Commands = append(v.Commands, fact{"Repeat only this fault", page.ReplayCommand(dir)})
	}
	v.Commands = withoutRepeats(v.Commands, func(command fact) string { return command.Text })
	if effects := x.service.Series(); effects != nil { // Pestle's own deliveries say little about it
		v.Tiles[1] = countedTile(int64(len(effects[0].Times)), "effect", "")
		if service := run.serviceState(); service.ChoseFaults {
			v.Tiles[len(v.Tiles)-2] = tile{format.Number(service.Struck) + " of " + format.Number(int64(service.Trials)), "faults took effect"}
			v.Tiles[len(v.Tiles)-1] = countedTile(int64(service.Steps), "step", " for each input")
		}
	}
	return page.Render(runPage(), v)
}

// withoutRepeats returns the first element of a list for each key.
func withoutRepeats[T any](list []T, key func(T) string) []T {
	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(element T) bool {
		isRepeat := seen[key(element)]
		seen[key(element)] = true
		return isRepeat
	})
}

// isInCampaign reports whether a run's directory is among those of a campaign.
func isInCampaign(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "..", "..", rundir.CampaignResultsName))
	return err == nil
}

// isInRun reports whether a run's directory lies in that of another run.
func isInRun(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "..", VerdictName))
	return err == nil
}

// fromHere makes a path below the working directory relative, so that a command with it works in
// every checkout.
func fromHere(dir string) string {
	here, _ := os.Getwd() // "" has nothing below it
	if relative, err := filepath.Rel(here, dir); err == nil && filepath.IsAbs(dir) && filepath.IsLocal(relative) {
		return relative
	}
	return dir
}

// commands returns the commands that help the reader to investigate the run.
func commands(dir string, run Run, found []finding) (list []fact) {
	if run.Smallest != nil {
		list = append(list, fact{"Replay the smallest failing run", run.Smallest.Command})
		isSimulated := worlds.IsSimulated(run.World) || run.Simulation != nil
		if ids := run.Smallest.Story.IDs; isSimulated && len(ids) > 0 {
			list = append(list, fact{"Trace its message", run.Smallest.Command + " --message " + format.Quoted(ids[0])})
		}
	} else if run.Simulation.showsFailure() && run.Simulation.Smallest != "" {
		list = append(list, fact{"Replay the smallest failing run", page.ReplayCommand(filepath.Join(dir, run.Simulation.Smallest))})
	}
	if run.Command != "" {
		list = append(list, fact{"Reproduce this run", run.Command})
	}
	if run.Simulation.showsFailure() {
		list = append(list, fact{"Replay the whole plan in the simulator", simulatedReplay(dir)})
	}
	if run.VM != nil {
		list = append(list, fact{"Replay it exactly", page.ReplayCommand(dir)})
		if len(found) > 0 {
			list = append(list, fact{"Run a command before the fault or the violation", run.VM.inspectCommand(dir, found[0].t, run.Timeline)},
				fact{"Find a smaller failing run", shrinkCommand(dir) + " --cpu 20m"})
		}
	}
	isExplained := run.Diagnosis != nil || run.Explanations != nil && !worlds.IsSimulated(run.World)
	if isExplained && run.Smallest == nil && run.VM == nil && !run.serviceState().IsUsers && run.FileTrial == nil {
		list = append(list, fact{"Find a smaller failing run", shrinkCommand(dir)})
	}
	if run.Smallest != nil || !worlds.IsSimulated(run.World) || len(found) == 0 {
		return list
	}
	if dir = format.QuotedPath(dir); found[0].ID != "" && !isSideMessage(found[0].ID) {
		list = append(list, fact{"Trace the message", "pestle replay " + dir + " --message " + format.Quoted(found[0].ID)})
	}
	return append(list, fact{"Find the smallest failing run", "pestle shrink " + dir})
}

func viewProperty(p checker.Property, anchor string) propertyView {
	v := propertyView{
		Slug: p.Slug, Statement: statement(p.Slug), Class: string(p.Class), Required: p.Required,
		Status: string(p.Status), Word: page.StatusWord(string(p.Status)), Glyph: page.Glyph(string(p.Status)),
		Reason: page.Clip(p.Reason), Violations: p.Total, Anchor: anchor,
	}
	if p.Obligations != nil {
		v.Obligations, v.Bounds = page.Clip(p.Obligations.String()), page.Clip(p.Bounds.String())
		v.checked, v.excused = p.Obligations.Checked, p.Obligations.TotalExcused()
	}
	for _, c := range p.Counts() {
		// A zero is shown only where it may explain an inconclusive status.
		if c.Value != 0 || p.Status == checker.Inconclusive {
			value, label := describeCount(c)
			v.Exposure = append(v.Exposure, exposed{Count: value, Name: label, Missing: c.Value == 0})
		}
	}
	return v
}

// statement returns the catalog's description of a property, or "" if the slug is unknown.
func statement(slug string) string {
	for _, entry := range checker.Catalog() {
		if entry.Slug == slug {
			return entry.Statement
		}
	}
	return ""
}

// tiles returns the headline figures of a run. summary is nil if the run has no plan.
func tiles(t Totals, events []history.Event, rows []fault, summary *FaultSummary) []tile {
	hit, planned := int64(0), int64(len(rows))
	for _, f := range rows {
		if !f.Never() {
			hit++
		}
	}
	if summary != nil { // the rows also list the steps of a fault such as upgrade
		hit, planned = summary.TookEffect, summary.Planned
	}
	return []tile{
		countedTile(t.Acked, "message", " acked"),
		countedTile(t.Consumes, "delivery", ""),
		countedTile(t.Unknowns, "send", " with unknown outcome"),
		countedTile(t.Fails, "send", " failed"),
		{format.Number(hit) + " of " + format.Number(planned), "faults took effect"},
		countedTile(quietWindows(events), "quiet window", ""),
	}
}

func countedTile(n int64, noun, suffix string) tile {
	number, name, _ := strings.Cut(format.Counted(n, noun), " ")
	return tile{number, name + suffix}
}

func facts(run Run, plan scenarios.Plan) []fact {
	env := run.Environment
	list := []fact{
		{"run", run.ID},
		{"started", run.Started},
		{"duration", run.duration()},
		{"longest delay", run.service(checker.Verdict{}).Remarks().LongestDelay},
		{"scenario", run.Scenario},
		{"seed", strconv.FormatUint(run.Seed, 10)},
		{"plan hash", run.PlanHash},
		{"trace hash", run.TraceHash},
		{"world", run.World},
		{"target", describeTarget(plan, env)},
		{"client", run.Client.describe()},
		{"assumes", run.Assumes},
		{"producers", describeProducers(plan)},
		{"consumers", describeConsumers(plan)},
		{"first ack after", FailoverWords(run.Failovers)},
		{"pestle", env.Pestle},
		{"machine", describeMachine(env)},
		{"go", env.Go},
	}
	if s := run.Subject; s != nil {
		list = append(list, fact{"tested", s.String()}, fact{"settings", s.Configuration()})
	}
	list = append(list, run.VM.facts()...)
	shown := list[:0]
	for _, f := range list {
		if f.Text != "" {
			shown = append(shown, fact{f.Name, page.Clip(f.Text)})
		}
	}
	return shown
}

func describeTarget(plan scenarios.Plan, env Environment) string {
	var words, addresses []string
	for _, n := range plan.Target.Running {
		addresses = append(addresses, n.Address)
	}
	for _, part := range []struct{ name, text string }{
		{"", plan.Target.Kind},
		{"version ", env.Target},
		{"durability ", plan.Target.Durability},
		{"flags ", strings.Join(plan.Target.Flags, " ")},
		{"already running at ", strings.Join(addresses, " ")},
	} {
		if part.text != "" {
			words = append(words, part.name+part.text)
		}
	}
	return strings.Join(words, ", ")
}

func describeProducers(plan scenarios.Plan) string {
	if len(plan.Workload.Producers) == 0 {
		return ""
	}
	mode := "at least once, up to " + format.Counted(int64(plan.Workload.Tries), "try") + " per message"
	if plan.Workload.RetriesUntilRecovered() {
		mode = "at least once, with retries until the brokers have had their time to recover"
	}
	if plan.Workload.AtMostOnce {
		mode = "at most once"
	} else if plan.Workload.Idempotent {
		mode += ", with idempotency keys"
	}
	if plan.Files != nil {
		return "1, sending one message at a time, without retries"
	}
	if plan.Demands().ChoosesFaults {
		return fmt.Sprintf("%d, sending as the faults need it, %s", len(plan.Workload.Producers), mode)
	}
	var rates int64 // messages per 1,000 s
	for _, p := range plan.Workload.Producers {
		if p.Interval > 0 {
			rates += 1_000 * second / p.Interval
		}
	}
	return fmt.Sprintf("%d, sending %s messages/s in total to topic %s, %s", len(plan.Workload.Producers),
		format.Number((rates+500)/1_000), plan.Workload.Topic, mode)
}

func describeConsumers(plan scenarios.Plan) string {
	var channels []string
	n := map[string]int{}
	for _, c := range plan.Workload.Consumers {
		if n[c.Channel] == 0 {
			channels = append(channels, c.Channel)
		}
		n[c.Channel]++
	}
	for i, channel := range channels {
		channels[i] = fmt.Sprintf("%d on channel %s", n[channel], channel)
	}
	return strings.Join(channels, ", ")
}

func describeMachine(env Environment) string {
	if env.OS == "" && env.Arch == "" && env.CPUs == 0 {
		return ""
	}
	return fmt.Sprintf("%s/%s, %s", env.OS, env.Arch, format.Counted(int64(env.CPUs), "CPU"))
}
