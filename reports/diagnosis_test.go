package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/reports/page/pagetest"
	"pestle/scenarios"
	"pestle/systems/known"
	"pestle/systems/target"
)

// brokerCase builds the history of a failed run of a real broker. Its times are in seconds.
type brokerCase struct {
	plan   scenarios.Plan
	events []history.Event
	setup  *target.Setup
}

func newBrokerCase(kind string, settings map[string]string) *brokerCase {
	c := &brokerCase{plan: scenarios.Plan{Target: target.Target{Kind: kind, Settings: settings}}}
	return c.note(1, history.NoteReady, "")
}

func (c *brokerCase) note(at int64, what, text string) *brokerCase {
	c.events = append(c.events, history.Event{T: at * second, Src: "harness", Ev: history.Note, What: what, Target: "broker-1", Text: text})
	return c
}

func (c *brokerCase) ack(at int64, id string) *brokerCase {
	c.events = append(c.events, history.Event{T: at * second, Src: "producer-1", Ev: history.Ack, ID: id})
	return c
}

// fault adds a fault on broker-1 that lasts a second.
func (c *brokerCase) fault(at int64, f faults.Fault) *brokerCase {
	f.Ref = len(c.plan.Faults) + 1
	c.plan.Faults = append(c.plan.Faults, f)
	edge := history.Event{T: at * second, Src: "harness", Ev: history.Fault, What: string(f.Kind), Target: "broker-1", Ref: f.Ref, Edge: history.EdgeEffective}
	c.events = append(c.events, edge)
	edge.T += second
	edge.Edge = history.EdgeEnded
	c.events = append(c.events, edge)
	return c
}

// outage adds a fault that ends broker-1, and the restart.
func (c *brokerCase) outage(at int64, kind faults.Kind) *brokerCase {
	return c.fault(at, faults.Fault{Kind: kind}).note(at+1, history.NoteRestarted, "")
}

func (c *brokerCase) fails(slug string, violations ...checker.Violation) (Run, checker.Verdict) {
	verdict := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{
		{Slug: slug, Required: true, Status: checker.Fail, Total: int64(len(violations)), Violations: violations},
	}}
	if len(c.plan.Episodes) > 0 {
		for _, name := range []string{"node-crash", "power-loss", "graceful-stop"} {
			verdict.Hazards = append(verdict.Hazards, checker.Hazard{Name: name, Tested: true, Count: 1})
		}
	}
	run := Run{World: "process", Setup: c.setup}
	run.Explain(c.plan, verdict, c.walk)
	return run, verdict
}

func (c *brokerCase) walk(observe func(*history.Event) error) error {
	for i := range c.events {
		_ = observe(&c.events[i])
	}
	return nil
}

const badFile = "exit status 1; its log ends: 17 * loading | 17 # Bad file format reading the <append> only file"

func TestTheDiagnosisNamesTheHarmAndTheFault(t *testing.T) {
	redis := func() *brokerCase { return newBrokerCase("redis", nil) }
	down := func(at int64, code string) []checker.Violation {
		return []checker.Violation{{T: at * second, Code: code, Detail: "broker-1 failed"}}
	}
	lost := []checker.Violation{{T: 90 * second, ID: "producer-1-1"}, {T: 90 * second, ID: "producer-1-2"}}
	for want, c := range map[string]struct {
		run        *brokerCase
		slug       string
		violations []checker.Violation
	}{
		"Redis does not start after a power loss.": {
			redis().outage(2, faults.Kill).note(4, history.NoteReady, "").fault(5, faults.Fault{Kind: faults.Latency}).outage(8, faults.PowerLoss).note(10, history.NoteExited, badFile),
			checker.ComesBack, down(10, "broker-exited"),
		},
		"Redis hangs while it starts after a kill.": {
			redis().outage(2, faults.Kill).note(30, history.NoteAbsent, "it did not become ready in time"), checker.ComesBack, down(11, "broker-absent"),
		},
		"Redis does not become ready after a kill.": {
			redis().outage(2, faults.Kill).note(30, history.NoteAbsent, history.AbsentButResponds+"it did not become ready in time"), checker.ComesBack, down(11, "broker-absent"),
		},
		"Redis takes too long to start after a stop.": {
			redis().outage(2, faults.Stop).note(30, history.NoteReady, ""), checker.ComesBack, down(11, "broker-not-ready"),
		},
		"Redis crashes without any fault.": {redis().note(5, history.NoteCrashed, "signal"), checker.ComesBack, down(5, "broker-crashed")},
		"Redis loses acknowledged messages after a kill and a power loss.": {
			redis().outage(1, faults.Stop).ack(3, "producer-1-1").outage(4, faults.Kill).ack(9, "producer-1-2").outage(10, faults.PowerLoss), checker.NoDataLoss, lost[:1],
		},
		"Redis loses acknowledged messages after a power loss.": { // only that can have lost the second message
			redis().outage(1, faults.Stop).ack(3, "producer-1-1").outage(4, faults.Kill).ack(9, "producer-1-2").outage(10, faults.PowerLoss), checker.NoDataLoss, lost,
		},
		`NATS loses acknowledged messages after the administrative call update-consumer {"max_deliver": 1}.`: {
			newBrokerCase("nats", nil).ack(2, "producer-1-1").fault(3, faults.Fault{Kind: faults.Admin, Action: "update-consumer", Argument: `{"max_deliver": 1}`}), checker.NoDataLoss, lost,
		},
		"Redis loses acknowledged messages after one of 4 faults, most likely a kill.": {
			redis().ack(1, "producer-1-1").outage(2, faults.Kill).outage(4, faults.Stop).outage(6, faults.Wipe).outage(8, faults.PowerLoss), checker.NoDataLoss, lost[:1],
		},
		"Redis does not deliver its backlog after packet loss.": {
			redis().outage(2, faults.Kill).outage(4, faults.Stop).fault(6, faults.Fault{Kind: faults.Pause}).fault(8, faults.Fault{Kind: faults.Loss}).outage(50, faults.PowerLoss),
			checker.Drain, down(40, "backlog-not-drained"),
		},
	} {
		if run, _ := c.run.fails(c.slug, c.violations...); run.Diagnosis.sentence() != want {
			t.Errorf("got %q, want %q", run.Diagnosis.sentence(), want)
		}
	}
}

func TestALossySettingIsNamedOnlyAfterAFaultThatItCannotSurvive(t *testing.T) {
	for _, c := range []struct {
		appendfsync string
		fault       faults.Kind
		named       bool
	}{{"everysec", faults.PowerLoss, true}, {"everysec", faults.Kill, false}, {"always", faults.PowerLoss, false}} {
		run, _ := newBrokerCase("redis", map[string]string{"appendfsync": c.appendfsync}).ack(2, "producer-1-1").outage(3, c.fault).
			fails(checker.NoDataLoss, checker.Violation{T: 9 * second, ID: "producer-1-1"})
		remedies := strings.Join(run.Diagnosis.Remedies, " ")
		if strings.Contains(remedies, "--set target.settings.appendfsync=always") != c.named {
			t.Errorf("appendfsync=%s and a %s: %q", c.appendfsync, c.fault, remedies)
		}
	}
}

func TestALossOnTheFUSEDiskNamesSyncfs(t *testing.T) {
	for _, c := range []struct {
		appendfsync, model string
		named              bool
	}{{"always", faults.ModelTotal, true}, {"always", "", false}, {"everysec", faults.ModelTotal, false}} {
		run, _ := newBrokerCase("redis", map[string]string{"appendfsync": c.appendfsync}).ack(2, "producer-1-1").
			fault(3, faults.Fault{Kind: faults.PowerLoss, Model: c.model}).
			fails(checker.NoDataLoss, checker.Violation{T: 9 * second, ID: "producer-1-1"})
		if doubt := run.Diagnosis.Doubt; strings.Contains(doubt, "syncfs") != c.named {
			t.Errorf("appendfsync=%s and the model %q: %q", c.appendfsync, c.model, doubt)
		}
	}
}

func TestTheHintOnSyncfsNeedsNoSystemFile(t *testing.T) {
	run, _ := newBrokerCase("redis", map[string]string{"appendfsync": "always"}).ack(2, "producer-1-1").
		fault(3, faults.Fault{Kind: faults.PowerLoss, Model: faults.ModelTotal}).
		fails(checker.NoDataLoss, checker.Violation{T: 9 * second, ID: "producer-1-1"})
	if hint := run.Diagnosis.Doubt; !strings.Contains(hint, "real disk") || strings.Contains(hint, "--world process") {
		t.Errorf("the hint is %q", hint)
	}
}

func TestALossThatAKnownBugExplainsDoesNotNameSyncfs(t *testing.T) {
	c := newBrokerCase("redis", map[string]string{"appendfsync": "always"}).ack(2, "producer-1-1").
		fault(3, faults.Fault{Kind: faults.PowerLoss, Model: faults.ModelTotal})
	run, verdict := c.fails(checker.NoDataLoss, checker.Violation{T: 9 * second, ID: "producer-1-1"})
	run.KnownBugs = []KnownBug{{Property: checker.NoDataLoss, Bug: known.Describe("redis-failed-sync")}}
	run.Explain(c.plan, verdict, c.walk)
	if doubt := run.Diagnosis.Doubt; strings.Contains(doubt, "syncfs") {
		t.Errorf("the diagnosis blames the disk: %q", doubt)
	}
}

func TestThePageQuotesTheLogOnceAndWarnsAfterTheCause(t *testing.T) {
	c := newBrokerCase("redis", nil).outage(2, faults.PowerLoss).note(4, history.NoteExited, badFile).note(5, history.NoteExited, strings.ReplaceAll(badFile, "17", "18"))
	run, verdict := c.fails(checker.ComesBack, checker.Violation{T: 4 * second, Code: "broker-exited", Detail: "broker-1 exited: " + badFile})
	run.Warnings = []string{"A warning."}
	extract := NewExtract(c.plan, verdict)
	for i := range c.events {
		extract.Observe(&c.events[i])
	}
	html, err := render("", run, c.plan, verdict, extract, nil)
	if err != nil {
		t.Fatal(err)
	}
	text := pagetest.Text(string(html))
	if n := strings.Count(text, "Bad file format reading the <append>"); n != 1 {
		t.Errorf("the log line appears %d times:\n%s", n, text)
	}
	if strings.Index(text, "A warning.") < strings.Index(text, "How it happened") {
		t.Errorf("the warning precedes the cause:\n%s", text)
	}
	var summary strings.Builder
	if err := WriteSummary(&summary, "", run, verdict, SummaryOptions{}); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(summary.String(), "Bad file format"); n != 1 {
		t.Errorf("the log line appears %d times in the summary:\n%s", n, &summary)
	}
}

func TestThePagesCommandsWorkInAnotherCheckout(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	dir := filepath.Join(root, "runs", "orders-1")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	c := newBrokerCase("redis", nil).outage(2, faults.PowerLoss).note(4, history.NoteExited, badFile)
	run, verdict := c.fails(checker.ComesBack, checker.Violation{T: 4 * second, Code: "broker-exited", Detail: badFile})
	if err := WriteHTML(dir, run, c.plan, verdict, NewExtract(c.plan, verdict)); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(filepath.Join(dir, ReportName))
	if !strings.Contains(string(text), "pestle shrink runs/orders-1") {
		t.Error("the page has no command with a relative path")
	}
}

func TestARunWithoutAWarmUpIsNotAdvisedMoreFaults(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Inconclusive, Reason: "the warm-up never ended"}
	if text := Conclusion("run", Run{World: "process"}, verdict, SummaryOptions{}); !strings.Contains(text, "If the machine was busy") {
		t.Errorf("the conclusion is:\n%s", text)
	}
}

func TestACrashAtTheLimitOnMemoryIsNotBlamedOnAFault(t *testing.T) {
	for killedAt, want := range map[int64]string{1: "Redis crashes when it runs out of memory.", 5: "Redis crashes after a kill."} {
		c := newBrokerCase("redis", nil)
		if killedAt == 1 {
			c.fault(killedAt, faults.Fault{Kind: faults.Kill})
		}
		c.note(4, history.NoteMemoryFull, "")
		if killedAt == 5 {
			c.fault(killedAt, faults.Fault{Kind: faults.Kill})
		}
		run, _ := c.note(6, history.NoteCrashed, "killed").fails(checker.ComesBack, checker.Violation{T: 6 * second, Detail: "broker-1 crashed"})
		if got := run.Diagnosis.Sentence; got != want {
			t.Errorf("with a kill at %d s: got %q, want %q", killedAt, got, want)
		}
	}
}
