package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
)

func TestAProducerThatWaitsIsNotIdle(t *testing.T) {
	c := newBrokerCase("redis", nil)
	c.send(1, "producer-1-1").ack(1, "producer-1-1").send(5, "producer-1-2").ack(9, "producer-1-2")
	x := NewExtract(c.plan, checker.Verdict{})
	for i := range c.events {
		x.Observe(&c.events[i])
	}
	s := newScale(c.events)
	if got, want := idleBands(s, x.rates), s.band(second+steps[0], 5*second, ""); len(got) != 1 || got[0] != want {
		t.Errorf("the idle times are %v, want %v", got, want)
	}
}

func TestOneBurstDoesNotSetTheScale(t *testing.T) {
	s := scale{width: second, cells: 6}
	if c := s.chart("acks", "acks/s", []int64{50, 0, 50, 9000, 50, 50}, nil, ""); !strings.HasPrefix(c.Top, "200/s") || strings.Contains(c.Area, "-") {
		t.Errorf("the scale ends at %s, and the path is %s", c.Top, c.Area)
	}
}

func TestThePlotsLinkToAnEpisodeThatHasItsOutage(t *testing.T) {
	c := newBrokerCase("redis", nil)
	c.add(1, history.Event{Src: "harness", Ev: history.Note, What: history.NoteEpisodeBegan, Ref: 1})
	c.episode(2, faults.Kill).send(3, quoted).ack(7, quoted)
	run, verdict := Run{}, passing()
	x := NewExtract(c.plan, verdict)
	for i := range c.events {
		x.Observe(&c.events[i])
	}
	run.Measure(x.Tally, verdict)
	content, err := render("", run, c.plan, verdict, x, nil)
	if err != nil {
		t.Fatal(err)
	}
	wantParts(t, string(content), `<a href="#episode-1" aria-label="episode 1: a kill`, "the longest wait for an ack was",
		`The longest outage was in <a href="#episode-1">`, `<a href="#fault-1"><small>faults`)
}

func TestShortEpisodesKeepTheirNumbers(t *testing.T) {
	s := scale{width: second, cells: 100}
	var rows []episodeRow
	for i, began := range []int64{1, 2, 3, 50} {
		rows = append(rows, episodeRow{Number: i + 1, from: began * second, to: (began + 1) * second})
	}
	for i, span := range episodeSpans(s, rows) {
		if wantLine := i % 3; span.Label == "" || span.Line != wantLine {
			t.Errorf("episode %d has the label %q on line %d, want line %d", i+1, span.Label, span.Line, wantLine)
		}
	}
}
