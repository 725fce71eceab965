package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/reports/evidence"
)

func withLogs(s *synthetic) *synthetic {
	group := func(severity evidence.Severity, count, at int64, text string, trace ...string) evidence.Group {
		return evidence.Group{Severity: severity, Text: text, Trace: trace, Count: count, First: at, Last: at + second, Sources: []evidence.Source{
			{Process: "broker-1", Count: count, First: at, Last: at + second, Line: 7, Times: []int64{at, at + second}},
		}}
	}
	s.run.BrokerLogs = &BrokerLogs{
		Counts: map[evidence.Severity]int64{evidence.Serious: 326, evidence.Warning: 2, evidence.Expected: 9},
		Groups: []evidence.Group{
			group(evidence.Serious, 326, 900*millisecond, "saving bad file as <script>x</script>.bad", "\x1b[2Jat </pre><img src=x>"),
			group(evidence.Warning, 2, 100*millisecond, "slow disk"),
			group(evidence.Expected, 9, 600*millisecond, "connection refused"),
		},
	}
	return s
}

func TestAPassingRunShowsSeriousLogEntries(t *testing.T) {
	s := withLogs(small())
	s.verdict = checker.Verdict{Status: checker.Pass}
	text := summaryText(t, s.run, s.verdict, SummaryOptions{})
	const want = "logs       serious, 326 times: saving bad file"
	if !strings.HasPrefix(text, "PASS") || !strings.Contains(text, want) || strings.Contains(text, "slow disk") || strings.Contains(text, "\x1b") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestASummaryShowsTheMessageOfAJavaLogEntry(t *testing.T) {
	s := withLogs(small())
	s.run.BrokerLogs.Groups[0].Text = "[log-recovery-/var/lib/kafka/data-0] WARN org.apache.kafka.storage.internals.log.LogSegment - Found invalid messages in segment 0"
	if text := summaryText(t, s.run, checker.Verdict{Status: checker.Pass}, SummaryOptions{}); !strings.Contains(text, "326 times: Found invalid") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestAFailedRunShowsOnlySeriousLogEntries(t *testing.T) {
	s := withLogs(small())
	if text := summaryText(t, s.run, s.verdict, SummaryOptions{}); !strings.Contains(text, "saving bad file") || strings.Contains(text, "slow disk") {
		t.Errorf("the summary is:\n%s", text)
	}
	story, _ := NewStory(s.run, s.verdict, s.extract().Lines)
	if steps := strings.Join(story.Lines(), "\n"); !strings.Contains(steps, "broker-1 logged: saving bad file") || strings.Contains(steps, "slow disk") {
		t.Errorf("the failure timeline is:\n%s", steps)
	}
}

func TestLogTextStaysTextInThePage(t *testing.T) {
	s := withLogs(small())
	content, err := render("runs/x", s.run, s.plan, s.verdict, s.extract(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"log of broker-1": true, `href="#log-1"`: true, `id="log-1"`: true, "&lt;script&gt;x": true, "326 serious entries": true,
		"<script>x": false, "<img": false, "\x1b": false,
	} {
		if strings.Contains(string(content), text) != want {
			t.Errorf("the page contains %q: %v", text, !want)
		}
	}
}
