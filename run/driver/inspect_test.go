package driver

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"pestle/history"
	"pestle/reports/evidence"
	"pestle/run"
	"pestle/systems"
)

func TestCompareReplicas(t *testing.T) {
	replica := func(position, messages int) systems.Replica {
		return systems.Replica{Of: "stream", Current: true, Exact: true, Position: fmt.Sprint(position), Content: fmt.Sprint(messages)}
	}
	for _, c := range []struct {
		name      string
		third     func(round int) systems.Replica // the other two are at position 10 with 10 messages
		want      string
		snapshots int
	}{
		{"equal", func(int) systems.Replica { return replica(10, 10) }, "[stream]", 1},
		{"lost messages", func(int) systems.Replica { return replica(10, 7) }, "[stream] content promised=true; broker-1: stream at 10 has 10; broker-2: stream at 10 has 10; broker-3: stream at 10 has 7", compareRounds + 1},
		{"no promise", func(int) systems.Replica { r := replica(10, 7); r.Exact = false; return r }, "[stream] content promised=false", compareRounds + 1},
		{"stuck but called current", func(int) systems.Replica { return replica(7, 7) }, "[stream] position promised=false", compareRounds + 1},
		{"called lagging", func(int) systems.Replica { r := replica(10, 7); r.Current = false; return r }, "[stream]", 1},
		{"content unknown", func(int) systems.Replica { r := replica(10, 7); r.Content = ""; return r }, "[stream]", 1},
		{"catching up slowly", func(round int) systems.Replica { return replica(round, round) }, "[]", 2},
		{"agrees in the last round", func(round int) systems.Replica { return replica(10, 9+round/compareRounds) }, "[stream]", compareRounds + 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			round := 0
			_, compared, differences := compareReplicas(func() (s evidence.Snapshot) {
				for i, r := range []systems.Replica{replica(10, 10), replica(10, 10), c.third(round)} {
					s.Nodes = append(s.Nodes, evidence.NodeView{Process: fmt.Sprint("broker-", i+1), Replicas: []systems.Replica{r}})
				}
				round++
				return s
			}, func() bool { return true })
			got := fmt.Sprint(compared)
			for _, d := range differences {
				got += fmt.Sprintf(" %s promised=%v", d.Kind, d.Promised)
			}
			for _, e := range replicaNotes(differences) {
				got += fmt.Sprintf("; %s: %s has %s", e.Target, e.Pos, e.Text)
			}
			if got != c.want || round != c.snapshots {
				t.Errorf("got %q after %d snapshots, want %q after %d", got, round, c.want, c.snapshots)
			}
		})
	}
}

func TestStallIsReportedOncePerQuietWindow(t *testing.T) {
	phase := func(at int64, what string) history.Event { return history.Event{T: at, Ev: history.Phase, What: what} }
	tick := func(at int64) history.Event { return history.Event{T: at, Ev: history.Note, What: history.NoteTick} }
	var w stallWatch
	var got []string
	for _, e := range []history.Event{
		phase(0, history.PhaseChaos), tick(50),
		phase(100, history.PhaseQuiet), tick(110), tick(111), tick(150), phase(160, history.PhaseQuietEnd), tick(190),
		phase(200, history.PhaseQuiet), {T: 208, Ev: history.Ack}, {T: 209, Ev: history.Consume, Channel: "a"}, tick(212),
	} {
		if reason := w.observe(e, []string{"a", "b"}, 10); reason != "" {
			got = append(got, fmt.Sprint(e.T, " ", reason))
		}
	}
	if got, want := strings.Join(got, "; "), "111 when acks had stopped; 212 when deliveries on channel b had stopped"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

type stuckSystem struct{ systems.System }

func (stuckSystem) Inspect(context.Context, systems.Node, systems.Inspection) (v systems.View, err error) {
	v.Addf("no leader")
	return v, nil
}

type silentHost struct{ Host }

func (silentHost) LastWords(string) (string, bool) { return "", false }

// The effect after the note may kill the broker.
func TestAbsentBrokerIsInspectedBeforeTheNextEffect(t *testing.T) {
	l, end := recording(t, stuckSystem{}, silentHost{})
	defer end()
	l.booted = true
	l.execute(&run.Effect{Kind: run.Write, Line: history.Event{Ev: history.Note, What: history.NoteAbsent, Target: "broker-1"}})
	if got := l.inspections.state.Snapshots; len(got) != 1 || fmt.Sprint(got[0].Nodes[0].Summary) != "[no leader]" {
		t.Errorf("the snapshots are %+v", got)
	}
}
