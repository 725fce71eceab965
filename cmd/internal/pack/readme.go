package pack

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/campaign"
	"pestle/checker"
	"pestle/faults"
	"pestle/internal/format"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/evidence"
	"pestle/reports/page"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// Limits that keep the README short enough for an issue.
const (
	readmeGroups     = 6
	readmeTraceLines = 8
	readmeViewLines  = 10
	readmeSteps      = 15
	suggestedSeeds   = 10
)

var releaseNumber = regexp.MustCompile(`^\d+(\.\d+)+[\w.-]*$`)

// release returns the version of a third-party system that `pestle systems install` can
// provide, or "".
func (p *packer) release() string {
	t := p.finding.Plan.Target
	if version := cmp.Or(t.Version, p.finding.Run.Environment.Target); t.Kind != "pestle" && t.Description == nil && len(t.Running) == 0 && releaseNumber.MatchString(version) {
		return version
	}
	return ""
}

// system names the system under test with its version.
func (p *packer) system() string {
	if p.finding.Plan.Target.Absent() {
		return "an application"
	}
	name, version := strings.TrimPrefix(p.finding.Plan.Target.Kind, "file:"), versionOf(p.finding.Run)
	if version == "" || strings.HasPrefix(version, "unknown") {
		return name
	}
	return name + " " + version
}

func (p *packer) title() string {
	f := p.finding
	switch {
	case f.violated() && f.cause.Property == checker.Invariants: // the cause is only the invariant's name
		return format.Printable(p.system() + ": " + cmp.Or(checker.DescribeInvariant(f.cause.Code), f.cause.Text))
	case f.violated():
		if f.Plan.Target.Absent() {
			return format.Printable("An application: " + f.cause.Text)
		}
		if f.Plan.Demands().IsUsers {
			return format.Printable("An application on " + p.system() + ": " + f.cause.Text)
		}
		return format.Printable(p.system() + ": " + f.cause.Text)
	case len(f.differences()) > 0:
		return format.Printable(p.system() + ": the replicas of " + f.differences()[0].Of + " differ")
	}
	return format.Printable(fmt.Sprintf("%s logs: %.100s", p.system(), f.alarming()[0].Text))
}

// flags returns the arguments that select the original run's world and settings, with the given
// version and further changes, each as path=value.
func (p *packer) flags(version string, changes ...string) string {
	if version != "" {
		changes = append(slices.Clone(changes), "target.version="+version)
	}
	isChanged := func(setting string) bool {
		path, _, _ := strings.Cut(setting, "=")
		return slices.ContainsFunc(changes, func(change string) bool { return strings.HasPrefix(change, path+"=") })
	}
	text := " --world " + format.Quoted(p.finding.original.Run.World)
	for _, setting := range append(slices.DeleteFunc(slices.Clone(p.settings), isChanged), changes...) {
		text += " --set " + format.Quoted(setting)
	}
	return text
}

// saferSettings returns the known remedies for the run's settings, if the finding is a loss that those
// settings can cause under the scenario's faults.
func (p *packer) saferSettings() []string {
	plan := p.finding.original.Plan
	if p.finding.cause.Property != checker.NoDataLoss {
		return nil
	}
	if slices.ContainsFunc(plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.PowerLoss }) {
		return plan.Target.SaferSettings(target.Blackout)
	}
	return plan.Target.SaferSettings(target.BrokerEnded)
}

// rateCommand returns the command that measures the rate. scenario and run name the scenario
// file and the run directory; scenario is "" if there is none.
func (p *packer) rateCommand(scenario, run string) string {
	switch {
	case scenario == "", p.finding.Plan.Files != nil:
		return fmt.Sprintf("pestle replay %s --times %d", format.QuotedPath(run), suggestedSeeds)
	case !p.finding.violated():
		return fmt.Sprintf("pestle run %s --seed 1..%d%s", format.Quoted(scenario), suggestedSeeds, p.flags(p.release()))
	}
	return fmt.Sprintf("pestle campaign %s --seeds %d%s --out finding", format.Quoted(scenario), suggestedSeeds, p.flags(p.release()))
}

// baselineCommand returns the command that runs a baseline. It has a placeholder for what differs only
// if no remedy is known.
func (p *packer) baselineCommand(scenario string) string {
	flags := p.flags("", "KEY=VALUE")
	if safer := p.saferSettings(); len(safer) > 0 {
		flags = p.flags(p.release(), safer...)
	} else if p.release() != "" {
		flags = p.flags("OTHER_VERSION")
	}
	if scenario = format.Quoted(cmp.Or(scenario, "SCENARIO")); !p.finding.violated() {
		return fmt.Sprintf("pestle run %s --seed %d%s --out baseline", scenario, p.finding.Run.Seed, flags)
	}
	return fmt.Sprintf("pestle campaign %s --seeds %d%s --out baseline", scenario, suggestedSeeds, flags)
}

// advise tells the user what would make the report more convincing.
func (p *packer) advise() {
	f := p.finding
	again := cmp.Or(f.campaign, f.Dir)
	if p.Rate == nil {
		if p.Next = append(p.Next, p.rateCommand(p.scenario, f.Dir)); p.scenario != "" && f.violated() {
			again = "finding"
		}
	}
	if p.Baseline == nil {
		p.Next = append(p.Next, p.baselineCommand(p.scenario), "pestle pack "+format.QuotedPath(again)+" --baseline baseline --out "+p.name+"-2.tar.gz")
	} else if flaw := p.baselineFlaw(); flaw != "" {
		p.Warnings = append(p.Warnings, flaw)
	}
	if len(f.others) > 0 {
		p.Warnings = append(p.Warnings, "The campaign has other findings, which --finding selects: "+strings.Join(f.others, ", ")+".")
	}
}

// baselineFlaw says why the baseline does not support the finding. It is "" if it does.
func (p *packer) baselineFlaw() string {
	switch c := p.Baseline; {
	case c.Rate.K > 0:
		return "The baseline shows the finding too, so it does not isolate the cause."
	case c.Passed == 0:
		return "No run of the baseline passed, so it is weak evidence."
	}
	return ""
}

// String describes the sample, such as "3 of 10, 30.0 % (…); 6 passed, 1 inconclusive".
func (s *Sample) String() string {
	var rest []string
	for _, part := range []struct {
		count int64
		text  string
	}{{s.Passed, "passed"}, {s.OtherFailure, "failed in another way"}, {s.Inconclusive, "inconclusive"}} {
		if part.count > 0 {
			rest = append(rest, fmt.Sprint(part.count, " ", part.text))
		}
	}
	return strings.TrimSuffix("seen in "+s.Rate.String()+"; "+strings.Join(rest, ", "), "; ")
}

// markdown builds a README. Text from the run goes through paragraph or code, so that it cannot
// form markup, links or mentions.
type markdown struct{ strings.Builder }

func (m *markdown) heading(title string) { m.WriteString("\n## " + title + "\n") }

func (m *markdown) paragraph(text string) {
	m.WriteString("\n" + page.MarkdownCell(page.Clip(text)) + "\n")
}

func (m *markdown) code(language string, lines ...string) {
	text, fence := strings.TrimRight(strings.Join(lines, "\n"), "\n"), "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	m.WriteString("\n" + fence + language + "\n" + text + "\n" + fence + "\n")
}

func (p *packer) readme() string {
	var m markdown
	m.WriteString("# " + page.MarkdownCell(page.Clip(p.Title)) + "\n")
	for _, section := range []func(*markdown){p.describeFinding, p.describeSetup, p.describeFaults, p.describeRate, p.describeEvidence, p.describeReproduction, p.describeFiles} {
		section(&m)
	}
	return m.String()
}

func (p *packer) describeFinding(m *markdown) {
	f := p.finding
	clients := "producers and consumers"
	if len(f.Plan.Workload.Consumers) == 0 {
		clients = "producers"
	}
	m.paragraph("Pestle, a test harness for message queues, ran " + clients + " against " + p.system() + " while it injected faults, and checked what they recorded.")
	if !f.violated() {
		m.paragraph("No property was violated (the run's result is " + string(f.Outcome) + "). This report is about the evidence from the brokers below.")
		return
	}
	m.heading("What was violated")
	if d := p.finding.Run.Diagnosis; d != nil && len(d.Operations) > 0 {
		m.code("text", format.Printable(d.Sentence))
		m.paragraph("These were the broker's file operations, of which the last got the fault:")
		m.code("text", strings.Join(d.Operations, "\n"))
	}
	var others []string
	for _, property := range f.Verdict.Properties {
		if property.Slug != f.cause.Property && property.Total > 0 {
			others = append(others, property.Slug)
		}
		for _, entry := range checker.Catalog() {
			if property.Slug == f.cause.Property && entry.Slug == property.Slug {
				m.paragraph(fmt.Sprintf("The property %s requires that %s. The run has %s, such as:", entry.Slug, entry.Statement, format.Counted(property.Total, "violation")))
			}
		}
	}
	m.WriteString("\n> " + page.MarkdownCell(page.Clip(p.redactor.Text(f.violation.Detail))) + "\n")
	if risk := checker.RiskOf(f.cause.Property, f.cause.Code); risk != "" {
		m.paragraph(risk)
	}
	for _, hint := range p.hints() {
		m.paragraph("Hint: " + p.redactor.Text(hint))
	}
	if len(others) > 0 {
		m.paragraph("The run also violated: " + strings.Join(others, ", ") + ".")
	}
	if _, main, _ := reports.Subject(f.Verdict); main == f.violation && len(f.Run.Timeline) > 1 {
		steps := f.Run.Timeline[:len(f.Run.Timeline)-1] // the last step is the violation
		var lines []string
		if more := len(steps) - readmeSteps; more > 0 {
			lines, steps = []string{"(report.html has " + format.Counted(int64(more), "earlier step") + ")"}, steps[more:]
		}
		for _, step := range steps {
			lines = append(lines, fmt.Sprintf("%10s  %s", format.Clock(step.T), format.Printable(step.Text)))
		}
		m.code("text", lines...)
	}
}

// hints returns the advice that the run's summary gives for the finding.
func (p *packer) hints() []string {
	f := p.finding
	if _, main, _ := reports.Subject(f.Verdict); main == f.violation {
		return f.Run.Hints(f.Verdict)
	}
	if x := f.Run.ExplanationOf(f.cause.Property, f.cause.Code); x != nil {
		return x.Hints
	}
	return nil
}

func (p *packer) describeSetup(m *markdown) {
	f := p.finding
	t, env := f.Plan.Target, f.Run.Environment
	var settings, counts []string
	for _, key := range slices.Sorted(maps.Keys(t.Settings)) {
		settings = append(settings, key+"="+t.Settings[key])
	}
	if t.Durability != "" {
		settings = append(settings, "durability="+t.Durability)
	}
	for _, kind := range slices.Sorted(maps.Keys(f.File.Faults)) {
		counts = append(counts, fmt.Sprintf("%s × %d", kind, f.File.Faults[kind]))
	}
	client := "built into Pestle"
	if c := f.Run.Client; c != nil {
		client = strings.TrimSuffix(c.Command+"; "+c.Version, "; ")
	}
	var programs []string
	for _, s := range f.Plan.Demands().Programs {
		programs = append(programs, strings.Join(s.Command, " "))
	}
	client = cmp.Or(f.Plan.Service().DescribeSender(), client)
	system := p.system() + ", " + format.Counted(int64(t.Size()), "node")
	if t.Absent() {
		system = ""
	}
	m.heading("Setup")
	m.WriteString("\n| | |\n|---|---|\n")
	for _, row := range [][2]string{
		{"System", system},
		{"Settings", strings.Join(settings, ", ")},
		{"Clients", f.Plan.Assumes()},
		{"Flags", strings.Join(t.Flags, " ")},
		{"Command line", p.commandLine()},
		{"Scenario", fmt.Sprintf("%s, seed %d, world %s", f.Run.Scenario, f.Run.Seed, f.Run.World)},
		{"Overrides", strings.Join(p.settings, ", ")},
		{"Clients", fmt.Sprintf("%s and %s; %s acknowledged", format.Counted(int64(len(f.Plan.Workload.Producers)), "producer"),
			format.Counted(int64(len(f.Plan.Workload.Consumers)), "consumer"), format.Counted(f.File.Totals.Acked, "message"))},
		{"Client program", client},
		{"Application", strings.Join(programs, "; ")},
		{"Faults that took effect", orNone(counts)},
		{"Harness", fmt.Sprintf("Pestle %s on %s/%s with %s", env.Pestle, env.OS, env.Arch, format.Counted(int64(env.CPUs), "CPU"))},
	} {
		if row[1] != "" { // redact first: escaping could hide a secret's key
			fmt.Fprintf(m, "| %s | %s |\n", row[0], page.MarkdownCell(page.Clip(p.redactor.Text(row[1]))))
		}
	}
}

// neededFiles returns the user's files that a replay needs.
func (p *packer) neededFiles() []string {
	if p.finding.Run.Subject == nil {
		return nil
	}
	return campaign.NeededFiles(p.finding.Plan, *p.finding.Run.Subject)
}

// commandLine returns how Pestle started the first broker of a third-party system, or "". Some
// systems have all their configuration there.
func (p *packer) commandLine() string {
	t := campaign.OnRecordedRelease(p.finding.Plan, p.finding.File).Target
	system, err := catalog.Open(t)
	if err != nil || t.Absent() || p.release() == "" || p.finding.Plan.Compose != nil {
		return ""
	}
	site := systems.Site{Dir: "RUN"}
	for n := 1; n <= t.Size(); n++ {
		const address = "HOST:PORT"
		at := systems.Endpoints{Call: address, TCP: address, HTTP: address, Peer: address}
		site.Nodes = append(site.Nodes, systems.Node{Name: fmt.Sprint("broker-", n), Number: n, Endpoints: at})
	}
	command, err := system.Command(site.Nodes[0], site)
	if err != nil || len(command.Args) == 0 { // it is not installed here
		return ""
	}
	words := []string{filepath.Base(command.Args[0])}
	for _, word := range command.Args[1:] {
		words = append(words, format.Quoted(word))
	}
	return strings.Join(words, " ")
}

// packedScenario returns the scenario's name in the archive, or "" if it has none that runs there.
func (p *packer) packedScenario() string {
	if p.scenario == "" || len(p.neededFiles()) > 0 {
		return ""
	}
	return scenarioName
}

func (p *packer) describeRate(m *markdown) {
	m.heading("Rate and baseline")
	if p.finding.shrunkRate() != nil {
		m.paragraph("Rate of the shrunk plan: " + p.Rate.String() + ".")
	} else if p.Rate != nil {
		m.paragraph("Rate over the scenario's seeds: " + p.Rate.String() + ".")
	} else {
		m.paragraph("The rate was not measured: this report rests on one run. To measure it:")
		m.code("sh", p.rateCommand(p.packedScenario(), "."))
	}
	c := p.Baseline
	if c == nil {
		m.paragraph("No baseline was run, so nothing here shows that another version or setting avoids the finding.")
		if p.packedScenario() != "" {
			m.code("sh", p.baselineCommand(scenarioName))
		}
		return
	}
	m.paragraph(p.redactor.Text(fmt.Sprintf("Baseline (scenario %s; version %s; overrides: %s): %s. %s",
		c.Scenario, cmp.Or(strings.Join(c.Versions, ", "), "not recorded"), orNone(c.Settings), c, p.baselineFlaw())))
}

func (p *packer) describeEvidence(m *markdown) {
	f := p.finding
	if view := reports.DescribeBrokerState(f.Run, f.Verdict, readmeViewLines); view != "" {
		m.heading("The brokers' state")
		for _, d := range f.differences() {
			m.paragraph(format.UpperFirst(d.String()) + ".")
		}
		m.code("text", view)
	}
	if f.Run.BrokerLogs == nil {
		return
	}
	var lines []string
	groups := f.Run.BrokerLogs.Groups
	for _, g := range groups[:min(len(groups), readmeGroups)] {
		if g.Severity == evidence.Expected {
			break
		}
		lines = append(lines, format.Printable("# "+string(g.Severity)+": "+reports.DescribeLogGroup(g)))
		for _, line := range append([]string{g.Text}, g.Trace[:min(len(g.Trace), readmeTraceLines)]...) {
			lines = append(lines, page.Clip(format.Printable(strings.ReplaceAll(line, "\t", "    "))))
		}
	}
	if len(lines) > 0 {
		m.heading("The brokers' logs")
		m.code("text", lines...)
	}
}

func (p *packer) describeReproduction(m *markdown) {
	f := p.finding
	m.heading("To reproduce")
	if p.Image != "" {
		p.describeExactReplay(m)
		return
	}
	lines := []string{"tar xzf " + format.QuotedPath(filepath.Base(p.Archive)) + " && cd " + p.name}
	if release := p.release(); release != "" {
		releases := []string{release}
		for _, fault := range f.Plan.Faults {
			if fault.Version != "" && !slices.Contains(releases, fault.Version) { // of an upgrade
				releases = append(releases, fault.Version)
			}
		}
		for _, release := range releases {
			lines = append(lines, "pestle systems install "+format.Quoted(f.Plan.Target.Kind+"@"+release))
		}
	}
	needed := p.neededFiles()
	if len(needed) > 0 {
		m.paragraph(p.redactor.Text("The archive lacks the programs that the run used. Unpack it in a checkout that has them: " + strings.Join(needed, ", ") + "."))
	}
	byPlan := p.scenario == "" || f.replacesOriginal() || len(needed) > 0 // the scenario's paths start at its own directory
	if byPlan && f.Run.VM != nil {
		lines = append(lines, "pestle replay . --current")
	} else if byPlan {
		lines = append(lines, "pestle replay .")
	} else {
		command := fmt.Sprintf("pestle run %s --seed %d%s", scenarioName, f.Run.Seed, p.flags(p.release()))
		if f.Run.Noise != 0 {
			command += fmt.Sprint(" --noise ", f.Run.Noise)
		}
		lines = append(lines, command)
	}
	m.code("sh", lines...)
	m.paragraph("The command pestle is one program without dependencies. Ask the sender for release " + f.Run.Environment.Pestle + " or later, or build it from Pestle's source with: go build ./cmd/pestle")
	if !worlds.Repeats(f.Run.World) {
		m.paragraph("The faults repeat, but the timing of real processes does not, so it can take several runs. Network, disk and power faults need root.")
	}
}

func (p *packer) describeFiles(m *markdown) {
	m.heading("Files")
	m.WriteString("\n")
	for _, file := range [][2]string{
		{reports.ReportName, "the timeline, the violations and the logs; start here"},
		{scenarioName, "the scenario"},
		{"plan.json", "the exact workload and faults of this seed"},
		{"vm.json", "the inputs of the emulated machine"},
		{"faults.ndjson", "when each fault took effect"},
		{"broker-state.json", "the brokers' own answers about their state"},
		{"config/", "the brokers' configuration"},
		{"logs/", "the brokers' logs"},
		{"history/", "every send, acknowledgement and delivery"},
	} {
		for name := range p.files {
			if strings.HasPrefix(name, file[0]) {
				fmt.Fprintf(m, "- `%s`: %s\n", file[0], file[1])
				break
			}
		}
	}
	for _, sentence := range p.Omitted {
		m.paragraph(sentence)
	}
}
