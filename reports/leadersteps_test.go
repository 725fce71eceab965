package reports

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
)

func TestTheTimelineOfAClusterSaysWhoLedAndWhoTookOver(t *testing.T) {
	c := newBrokerCase("kafka", nil)
	leads := func(at int64, broker string) {
		c.add(at, history.Event{Src: "harness", Ev: history.Note, What: history.NoteLeader, Target: broker})
	}
	leads(1, "broker-3")
	leads(2, "broker-1")
	c.send(3, quoted).ack(3, quoted).outage(4, faults.Kill)
	leads(6, "broker-2")
	leads(7, "broker-2")
	run, verdict := c.fails(checker.NoDataLoss, lossOf(quoted))
	story, _ := NewStory(run, verdict, c.events)
	text := strings.Join(story.Lines(), "\n")
	hasOneChange := strings.Count(text, "taken over") == 1 && strings.Contains(text, "broker-2 is seen to have taken over from broker-1")
	if story.Steps[0].Text != "broker-1 is the leader" || !hasOneChange || strings.Contains(text, "broker-3") {
		t.Errorf("the timeline is:\n%s", text)
	}
}

func TestAnElectionInAnotherGroupEndsNoLeadership(t *testing.T) {
	elected := func(at int64, broker string, group uint32) history.Moment {
		return history.Moment{T: at * second, Who: broker, Group: group}
	}
	b := storyBuilder{proven: 100 * second}
	b.addElections([]history.Moment{elected(1, "broker-3", 1), elected(2, "broker-1", 1), elected(3, "broker-2", 2), elected(100, "broker-3", 1)}, false)
	var got []string
	for _, s := range b.steps {
		got = append(got, s.Text)
	}
	want := []string{
		"broker-1 takes over from broker-3 as the leader of group 1",
		"broker-2 becomes the leader of group 2",
		"broker-3 takes over from broker-1 as the leader of group 1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the steps are %q, want %q", got, want)
	}
}
