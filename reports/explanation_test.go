package reports

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/sidetopic"
	"pestle/reports/page/pagetest"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// episode adds an episode whose blow ends broker-1.
func (c *brokerCase) episode(at int64, blow faults.Kind) *brokerCase {
	c.plan.Episodes = append(c.plan.Episodes, scenarios.Episode{Queue: faults.Waiting, Blow: blow})
	return c.fault(at, faults.Fault{Kind: blow, Episode: len(c.plan.Episodes)})
}

func lossOf(id string) checker.Violation {
	return checker.Violation{T: 90 * second, ID: id, Channel: "a", Code: "acked-message-lost"}
}

// losesInEpisodes returns a run of four episodes that loses a message, which is sent after the first.
// If passed is set, a later message is delivered after the second.
func losesInEpisodes(passed bool) (*brokerCase, Run, checker.Verdict) {
	c := newBrokerCase("redis", map[string]string{"appendfsync": "everysec"})
	c.episode(2, faults.Stop).send(9, quoted).ack(9, quoted).episode(10, faults.PowerLoss)
	if passed {
		c.send(15, "producer-1-2").deliver(15, "producer-1-2", "")
	}
	c.episode(20, faults.Kill).episode(30, faults.Kill)
	run, verdict := c.fails(checker.NoDataLoss, lossOf(quoted))
	run.Episodes, run.Subject = plannedEpisodes(c.plan), &subject.Subject{System: "redis"}
	return c, run, verdict
}

func (c *brokerCase) pageText(t *testing.T, run Run, verdict checker.Verdict) string {
	t.Helper()
	extract := NewExtract(c.plan, verdict)
	for i := range c.events {
		extract.Observe(&c.events[i])
	}
	html, err := render("runs/a", run, c.plan, verdict, extract, nil)
	if err != nil {
		t.Fatal(err)
	}
	return pagetest.Text(string(html))
}

func summaryWords(t *testing.T, run Run, verdict checker.Verdict) string {
	t.Helper()
	var b strings.Builder
	if err := WriteSummary(&b, "runs/a", run, verdict, SummaryOptions{Verbose: true}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

func TestTheTerminalAndThePageNameTheSameEpisode(t *testing.T) {
	c, run, verdict := losesInEpisodes(true)
	for where, text := range map[string]string{"terminal": summaryWords(t, run, verdict), "page": c.pageText(t, run, verdict)} {
		for _, want := range []string{
			"Redis loses acknowledged messages after a power loss.", "episode 2: a power loss, with waiting messages",
			"--set target.settings.appendfsync=always", "pestle replay runs/a --only episode-2",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("the %s lacks %q:\n%s", where, want, text)
			}
		}
		if strings.Contains(text, "no bug") {
			t.Errorf("the %s calls an explained loss unknown:\n%s", where, text)
		}
	}
}

func TestSeveralSuspectsAreNamedAsSeveral(t *testing.T) {
	_, run, verdict := losesInEpisodes(false)
	const want = "suspects one of 3, the most likely first: episode 2: a power loss, with waiting messages; episode 3: a kill"
	if text := summaryWords(t, run, verdict); !strings.Contains(text, want) {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestAHazardIsShownAsFailedOnlyIfEverySuspectHasIt(t *testing.T) {
	for passed, want := range map[bool]string{
		true:  "tested node-crash, power-loss (failed), graceful-stop",
		false: "tested node-crash (suspected), power-loss (suspected), graceful-stop",
	} {
		_, run, verdict := losesInEpisodes(passed)
		if text := summaryWords(t, run, verdict); !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestALaterEpisodeWithTheSameHarmIsNamedAndItsHazardFails(t *testing.T) {
	const later, afterFirst, afterSecond = "producer-1-3", "producer-1-2", "producer-1-4"
	c := newBrokerCase("redis", nil)
	c.send(9, quoted).ack(9, quoted).episode(10, faults.Kill).send(15, afterFirst).deliver(15, afterFirst, "")
	c.send(19, later).ack(19, later).episode(20, faults.PowerLoss).send(25, afterSecond).deliver(25, afterSecond, "")
	c.episode(30, faults.Stop)
	run, verdict := c.fails(checker.NoDataLoss, lossOf(quoted), lossOf(later))
	text := summaryWords(t, run, verdict)
	for _, want := range []string{
		"suspect episode 1: a kill, with waiting messages. Other violations point to episode 2 (power-loss)",
		"tested node-crash (failed), power-loss (failed), graceful-stop ",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestALossySettingOfAnImageGetsOneHint(t *testing.T) {
	_, run, verdict := losesInEpisodes(true)
	run.Remedies = []string{"Start broker-1 with another flag."}
	run.Diagnosis.Remedies = []string{"Use another setting."}
	if text := summaryWords(t, run, verdict); strings.Contains(text, "another flag") {
		t.Errorf("the summary repeats the hint:\n%s", text)
	}
}

func TestALossOfDirectoriesIsOnlySuspected(t *testing.T) {
	c, run, verdict := losesInEpisodes(true)
	for i, e := range c.events {
		if e.What == string(faults.PowerLoss) {
			c.events[i].Text = history.UndoesDirectories
		}
	}
	verdict.Hazards = append(verdict.Hazards, checker.Hazard{Name: "directory-loss", Tested: true})
	run.Explain(c.plan, verdict, c.walk)
	if text := summaryWords(t, run, verdict); !strings.Contains(text, "power-loss (failed), graceful-stop, directory-loss (suspected)") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestTheTimelineOfASideTopicHasTheFaultBetweenItsMessages(t *testing.T) {
	c := newBrokerCase("nats", nil).outage(2, faults.Kill).outage(4, faults.Kill)
	publish := func(at int64, id string) {
		c.add(at, history.Event{Ev: history.Note, Src: "side-1", What: sidetopic.NoteSent, ID: id})
		c.add(at, history.Event{Ev: history.Note, Src: "side-1", What: sidetopic.NoteAcked, ID: id})
	}
	publish(10, "side-1-1")
	c.outage(20, faults.PowerLoss)
	publish(30, "side-1-2")
	c.outage(40, faults.Kill)
	run, verdict := c.fails(checker.EachTopic, checker.Violation{T: 30 * second, ID: "side-1-2", Detail: "side-1-2 was acked at 1, as side-1-1 had been"})
	story, _ := NewStory(run, verdict, c.events)
	if text := strings.Join(story.Lines(), "\n"); !strings.Contains(text, "power loss of broker-1") || strings.Contains(text, "kill") {
		t.Errorf("the timeline is:\n%s", text)
	}
}

func TestThePageGivesAFailedHazardNoTick(t *testing.T) {
	c, run, verdict := losesInEpisodes(true)
	if text := c.pageText(t, run, verdict); strings.Count(text, "tested 1 time") != len(verdict.Hazards)-1 {
		t.Errorf("the page is:\n%s", text)
	}
}

func TestHazardsAreUndecidedIfAFailureKeptTheRunFromCheckingForLoss(t *testing.T) {
	c := newBrokerCase("redis", nil).episode(2, faults.PowerLoss).note(4, history.NoteExited, badFile)
	run, verdict := c.fails(checker.ComesBack, checker.Violation{T: 4 * second, Code: "broker-exited", Detail: "broker-1 exited"})
	verdict.Hazards = []checker.Hazard{{Name: "node-crash"}, {Name: "power-loss"}}
	verdict.Properties = append(verdict.Properties, checker.Property{Slug: checker.NoDataLoss, Status: checker.Inconclusive})
	if text := summaryWords(t, run, verdict); !strings.Contains(text, "tested power-loss (failed); the other hazards are undecided") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestTheReplayOfOneEpisodeIsNotPromisedToFail(t *testing.T) {
	_, run, verdict := losesInEpisodes(true)
	wantParts(t, summaryWords(t, run, verdict), "Without --only, the command replays the whole run.", "next pestle replay runs/a --only episode-2")
}

func TestAnInterruptedFailureSaysHowToGetTheWholeRun(t *testing.T) {
	_, run, verdict := losesInEpisodes(true)
	run.Command = "pestle run orders.yaml --seed 7"
	for _, run.Partial = range []bool{false, true} {
		text := summaryWords(t, run, verdict)
		if strings.Contains(text, "only a symptom. This command runs it to its end: "+run.Command) != run.Partial {
			t.Errorf("interrupted: %t; the summary is:\n%s", run.Partial, text)
		}
	}
}

func TestAFailedReplayOfOneEpisodeLeadsToShrink(t *testing.T) {
	_, run, verdict := losesInEpisodes(true)
	run.Command, run.Shrunk = "pestle replay runs/whole --only episode-2", true
	if next := nextAfterFailure("runs/a", run, verdict); next != "pestle shrink runs/a" {
		t.Errorf("next is %q", next)
	}
}

func TestTheTimelineHasOnlyTheSuspectedEpisodeAndTheViolationsChannel(t *testing.T) {
	c, run, verdict := losesInEpisodes(true)
	c.add(40, history.Event{Ev: history.Note, Src: "consumer-b-1", What: history.NoteFinishPending, ID: quoted, Channel: "b"})
	c.add(50, history.Event{Ev: history.Note, Src: "harness", What: history.NoteReplicaHas, ID: quoted, Channel: "b", Target: "broker-1"})
	c.note(60, history.NoteExited, "in another episode")
	story, _ := NewStory(run, verdict, c.events)
	var got []StepCode
	for _, s := range story.Steps {
		got = append(got, s.Code)
	}
	if want := []StepCode{StepSent, StepAcked, StepFaultBegan, StepFaultEnded, StepViolation}; !slices.Equal(got, want) {
		t.Errorf("the steps are %q", story.Lines())
	}
}
