package reports

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports/evidence"
	"pestle/reports/page"
)

// BrokerLogs summarises the warnings and errors in the logs of the system under test.
// docs/reference/json-fields.md describes its fields.
type BrokerLogs = evidence.Logs

// storyLogGroups is the most groups of log entries that the failure timeline shows.
const storyLogGroups = 5

// describeLogCounts returns a phrase such as "1 crash, 326 serious entries, 2 errors". If
// alarming is set, it counts only crashes and serious entries.
func describeLogCounts(logs *BrokerLogs, alarming bool) string {
	var parts []string
	for _, kind := range []struct {
		severity evidence.Severity
		noun     string
	}{
		{evidence.Crash, "crash report"}, {evidence.Serious, "serious entry"}, {evidence.Error, "error"},
		{evidence.Warning, "warning"}, {evidence.Expected, "expected entry"},
	} {
		if n := logs.Counts[kind.severity]; n > 0 && (!alarming || kind.severity.Alarming()) {
			parts = append(parts, format.Counted(n, kind.noun))
		}
	}
	return strings.Join(parts, ", ")
}

// DescribeLogGroup says who logged a group of entries, how often and when, such as
// "broker-1, 326 times from 3.100 s to 41.250 s".
func DescribeLogGroup(g evidence.Group) string {
	var names []string
	for _, s := range g.Sources {
		names = append(names, s.Process)
	}
	slices.Sort(names)
	if g.Count == 1 {
		return strings.Join(names, ", ") + ", at " + format.Clock(g.First)
	}
	return fmt.Sprintf("%s, %s from %s to %s", strings.Join(names, ", "), format.Counted(g.Count, "time"), format.Clock(g.First), format.Clock(g.Last))
}

// javaLogOrigin matches the thread, the level and the class before a message, which can fill a line by themselves.
var javaLogOrigin = regexp.MustCompile(`^\[[^\]]*\] [A-Z]+ [\w.$]+ - `)

// logLine returns a group's text on one line. It adds the second line, which often names
// the cause.
func logLine(g evidence.Group) string {
	text := javaLogOrigin.ReplaceAllString(g.Text, "")
	if len(g.Trace) > 0 {
		text += " | " + g.Trace[0]
	}
	return format.Printable(strings.Join(strings.Fields(text), " "))
}

// elide shortens text to at most width characters by removing its middle, because log lines
// tend to end with the cause.
func elide(text string, width int) string {
	if utf8.RuneCountInString(text) <= width {
		return text
	}
	runes := []rune(text)
	return string(runes[:width/2]) + "…" + string(runes[len(runes)-(width-width/2-1):])
}

// addAlarmingLogEntry adds one line with the most important entry of the brokers' logs, if that is a crash or
// serious. A simulated run has its own timeline.
func (s *summary) addAlarmingLogEntry() {
	if s.run.BrokerLogs == nil || worlds.IsSimulated(s.run.World) {
		return
	}
	for _, g := range s.run.BrokerLogs.Groups {
		if g.Severity.Alarming() && !s.run.Diagnosis.quotes(g.Text) {
			s.Prose(Wanted, "logs", elide(string(g.Severity)+", "+format.Counted(g.Count, "time")+": "+logLine(g), SummaryWidth-labelWidth))
			return
		}
	}
}

// logs returns the groups of entries in the brokers' logs, for a verbose summary.
func (s *summary) logs() string {
	logs := s.run.BrokerLogs
	if logs == nil || len(logs.Groups) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString(paragraph("Broker logs (not part of the verdict): " + describeLogCounts(logs, false)))
	for _, g := range logs.Groups {
		fmt.Fprintf(&b, "  - %s (%s):\n    %s\n", g.Severity, format.Printable(DescribeLogGroup(g)), Wrap(elide(logLine(g), 2*SummaryWidth-20), 4))
	}
	return b.String()
}

// addLogSteps adds the most important log entries to the failure timeline, unless it quotes the
// logs already. Each is placed at its first occurrence in the time that led to the violation.
func (t *storyBuilder) addLogSteps(run Run) {
	if run.BrokerLogs == nil || worlds.IsSimulated(run.World) {
		return
	}
	if slices.ContainsFunc(t.steps, func(s Step) bool { return s.Code == StepLogged }) {
		return
	}
	added := 0
	for _, g := range run.BrokerLogs.Groups {
		process, at := t.firstOccurrence(g)
		if g.Severity.Alarming() && process != "" && added < storyLogGroups {
			added++
			t.add(at, StepLogged, process, "", "%s logged: %s", process, elide(logLine(g), 300))
		}
	}
}

// firstOccurrence returns who first logged an entry of a group in the time that led to the
// violation, and when. The process is "" if none did.
func (t *storyBuilder) firstOccurrence(g evidence.Group) (process string, first int64) {
	for _, source := range g.Sources {
		for _, offset := range append([]int64{source.First, source.Last}, source.Times...) {
			at := t.origin + offset
			inPeriod := at >= t.relevance.since && at <= t.proven
			if inPeriod && (process == "" || at < first) {
				process, first = source.Process, at
			}
		}
	}
	return process, first
}

// logsView is the page's section about the brokers' logs.
type logsView struct {
	Counts   string
	Alarming string // counts of the crashes and serious entries; "" if there are none
	Rows     []logRow
	Expected []logRow
	Notes    []string
}

// logRow is one group of log entries.
type logRow struct {
	Anchor, Severity, Count, When, Text, Trace string
	Fragment                                   string // the words by which a browser finds the entry in its log
	Sources                                    []logSource
}

type logSource struct{ Name, Path, Where string }

func logAnchor(index int) string { return "log-" + strconv.Itoa(index+1) }

// plainWords matches whole words that a text fragment of a URL can have as they are, apart from spaces.
var plainWords = regexp.MustCompile(`\b[A-Za-z]+( [A-Za-z]+)+\b`)

// searchWords returns the longest phrase of a log entry that has no number or name in it, so that it is
// the same in the log of every broker.
func searchWords(text string) (longest string) {
	for _, phrase := range plainWords.FindAllString(text, -1) {
		if len(phrase) > len(longest) {
			longest = phrase
		}
	}
	return longest
}

func newLogsView(logs *BrokerLogs) *logsView {
	if logs == nil {
		return nil
	}
	v := &logsView{Counts: describeLogCounts(logs, false), Alarming: describeLogCounts(logs, true)}
	for i, g := range logs.Groups {
		row := logRow{Anchor: logAnchor(i), Severity: string(g.Severity), Count: format.Number(g.Count), When: format.Clock(g.First), Text: page.Clip(format.Printable(g.Text))}
		row.Fragment = searchWords(g.Text)
		if g.Last != g.First {
			row.When += " to " + format.Clock(g.Last)
		}
		for _, line := range g.Trace {
			row.Trace += page.Clip(format.Printable(strings.ReplaceAll(line, "\t", "    "))) + "\n"
		}
		for _, s := range g.Sources {
			source := logSource{Name: s.Process, Path: path.Join(rundir.LogsDir, s.Process+".log")}
			if s.Line > 0 {
				source.Where = "line " + strconv.Itoa(s.Line)
			}
			row.Sources = append(row.Sources, source)
		}
		if g.Severity == evidence.Expected {
			v.Expected = append(v.Expected, row)
		} else {
			v.Rows = append(v.Rows, row)
		}
	}
	if logs.Omitted > 0 {
		v.Notes = append(v.Notes, "The tables omit "+format.Counted(logs.Omitted, "entry")+" of lower rank.")
	}
	if logs.SkippedBytes > 0 {
		v.Notes = append(v.Notes, formatBytes(logs.SkippedBytes)+" in the middle of very large logs were not read.")
	}
	if logs.Approximate {
		v.Notes = append(v.Notes, "This run did not record when its logs were written, so the times come from the logs' own time stamps and are approximate.")
	}
	return v
}

// logLanes adds a row to the timeline chart for each log that has warnings or errors. Where
// entries coincide, it draws the most important one.
func (t *timeline) logLanes(s scale, logs *BrokerLogs) {
	if logs == nil {
		return
	}
	const cells = 200
	marks := map[string][]mark{}
	taken := map[string]bool{}
	for i, g := range logs.Groups {
		for _, source := range g.Sources {
			for _, at := range source.Times {
				cell := fmt.Sprint(source.Process, " ", s.offset(s.origin+at)/(s.length()/cells+1))
				if taken[cell] {
					continue
				}
				taken[cell] = true
				marks[source.Process] = append(marks[source.Process], mark{
					X: s.at(s.origin + at), Class: string(g.Severity), Href: "#" + logAnchor(i),
					Title: fmt.Sprintf("%s at %s: %s", g.Severity, format.Clock(at), elide(logLine(g), 160)),
				})
			}
		}
	}
	for name, list := range marks {
		slices.Reverse(list) // draw the most important marks last, on top
		t.Logs = append(t.Logs, lane{Name: page.Clip(name), Marks: list})
	}
	slices.SortFunc(t.Logs, func(a, b lane) int { return strings.Compare(a.Name, b.Name) })
	t.Logs = t.Logs[:min(len(t.Logs), maxLanes)]
}
