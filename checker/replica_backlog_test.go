package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
)

// The lines of a read of the message that waits in hazardRun.
const (
	replicasAsked = "25000 h replicas-asked;"
	firstHas      = "25100 h replica-has broker-1 p1-1;"
	secondHas     = "25200 h replica-has broker-2 p1-1;"
	bothRead      = "25101 h replica-read broker-1; 25201 h replica-read broker-2; 25300 h replicas-done;"
	finishedAfter = "26000 o1 consume p1-1 @1 target=broker-1;"

	secondLacks = replicasAsked + firstHas + bothRead
)

func TestEachCurrentReplicaMustHaveTheBacklog(t *testing.T) {
	secondRead := func(settings string) string {
		return strings.Replace(secondLacks, "replica-read broker-2", "replica-read broker-2 "+settings, 1) + finishedAfter
	}
	for name, c := range map[string]struct {
		lines, codes string
		tested       bool
		why          string
	}{
		"both have it":                 {lines: secondLacks + secondHas + finishedAfter, tested: true},
		"one has more":                 {lines: secondLacks + secondHas + "25200 h replica-has broker-2 p1-7;" + finishedAfter, tested: true},
		"one lacks it":                 {lines: secondLacks + finishedAfter, codes: CauseMissingOnReplica, tested: true},
		"one lacks it after a kill":    {lines: secondLacks + killRest + finishedAfter, codes: CauseMissingOnReplica, tested: true},
		"a consumer holds it":          {lines: secondLacks + held + finishedAfter, codes: CauseMissingOnReplica, tested: true},
		"only a consumer has it":       {lines: replicasAsked + bothRead + finishedAfter, codes: CauseMissingOnReplica + " " + CauseMissingOnReplica, tested: true},
		"it is lost altogether":        {lines: replicasAsked + bothRead, codes: causeAckedMessageLost, tested: true},
		"it is finished in the read":   {lines: secondLacks + "25150 o1 consume p1-1 @1;", why: "broker-2 had to store no"},
		"another is acked in the read": {lines: secondLacks + secondHas + "24000 p1 attempt 2; 25050 p1 ack 2; 26001 o1 consume p1-2 @2;" + finishedAfter, tested: true},
		"one is behind":                {lines: secondRead("text=behind"), why: "on broker-2 was not read: behind"},
		"one has another partition":    {lines: secondRead("pos=1"), why: "broker-2 had to store no"},
		"one has another channel":      {lines: secondRead("channel=other"), why: "broker-2 had to store no"},
		"one was damaged":              {lines: secondLacks + strings.ReplaceAll(killRest, "kill", "file-damage") + finishedAfter, why: "damaged or erased"},
		"the other was damaged":        {lines: secondLacks + strings.ReplaceAll(killOne, "kill", "file-damage") + finishedAfter, codes: CauseMissingOnReplica, tested: true},
		"it may have expired":          {lines: "1 h retention defer=20000;" + secondLacks + finishedAfter, why: "broker-2 had to store no"},
		"the replicas are unknown":     {lines: replicasAsked + "25300 h replicas-done text=leaderless;" + finishedAfter, why: "leaderless"},
		"there is only one replica":    {lines: replicasAsked + firstHas + "25101 h replica-read broker-1; 25300 h replicas-done;" + finishedAfter, why: "only on broker-1"},
		"there is no read":             {lines: finishedAfter},
	} {
		v := hazardVerdict(t, hazardConfig(2), c.lines)
		var codes []string
		for _, violation := range v.property(t, NoDataLoss).Violations {
			codes = append(codes, violation.Code)
		}
		if got := strings.Join(codes, " "); got != c.codes {
			t.Errorf("%s: the violations are %q, want %q", name, got, c.codes)
		}
		h := v.Hazards[slices.IndexFunc(v.Hazards, func(h Hazard) bool { return h.Name == "replica-read" })]
		if h.Tested != c.tested || !strings.Contains(h.Why, c.why) || (h.Why == "") != (c.why == "") {
			t.Errorf("%s: the hazard is %+v, want tested %t because of %q", name, h, c.tested, c.why)
		}
	}
}

// Message 1 is acked and finished before the kill, and message 2 is the backlog after it.
func TestReplicasThatKeepEveryMessageMustAgreeOnTheTimeOfTheFaults(t *testing.T) {
	const (
		keeps   = "10 h replicas-keep;"
		backlog = killOne + deliveredAtOnce + "24000 p1 attempt 2; 24001 p1 ack 2; 26001 o1 consume p1-2 @2;" +
			replicasAsked + "25100 h replica-has broker-1 p1-2; 25200 h replica-has broker-2 p1-2;"
		refused = "300 p1 attempt 3; 301 p1 unknown 3; 302 p1 gave-up 3; 25100 h replica-has broker-1 p1-3;"
	)
	for name, c := range map[string]struct {
		lines   string
		missing int64
		why     string
	}{
		"both have it":                    {lines: keeps + firstHas + secondHas},
		"one lacks it":                    {lines: keeps + firstHas, missing: 1},
		"the first lacks it":              {lines: keeps + secondHas, missing: 1},
		"they need not keep it":           {lines: firstHas},
		"only another channel keeps it":   {lines: "10 h replicas-keep channel=other;" + firstHas, why: "time of the faults"},
		"none has it":                     {lines: keeps, why: "time of the faults"},
		"one lacks a message without ack": {lines: keeps + firstHas + secondHas + refused},
		"it may have expired":             {lines: keeps + firstHas + "1 h retention defer=20000;"},
		"one was damaged":                 {lines: keeps + firstHas + strings.ReplaceAll(killRest, "kill", "file-damage"), why: "damaged or erased"},
	} {
		v := hazardVerdict(t, hazardConfig(2), c.lines+backlog+bothRead)
		if p := v.property(t, NoDataLoss); p.Total != c.missing {
			t.Errorf("%s: the violations are %+v, want %d", name, p.Violations, c.missing)
		}
		h := v.Hazards[slices.IndexFunc(v.Hazards, func(h Hazard) bool { return h.Name == "replica-read" })]
		if h.Tested != (c.why == "") || !strings.Contains(h.Why, c.why) {
			t.Errorf("%s: the hazard is %+v, want the reason %q", name, h, c.why)
		}
	}
}

func TestAPartitionsReplicaMustHaveItsOwnMessages(t *testing.T) {
	lines := "200 p1 attempt 2; 201 p1 ack 2 pos=1/0; 300 p1 attempt 3; 301 p1 ack 3 pos=11/0;" + deliveredAtOnce +
		replicasAsked + "25100 h replica-has broker-1 p1-2; 25101 h replica-read broker-1 pos=1; 25201 h replica-read broker-2 pos=1; 25300 h replicas-done;" +
		"26000 o1 consume p1-2 @1/0; 26001 o1 consume p1-3 @11/0;"
	list := hazardVerdict(t, hazardConfig(2), lines).property(t, NoDataLoss).Violations
	if len(list) != 1 || list[0].ID != "producer-1-2" || !strings.Contains(list[0].Detail, "partition 1 of topic orders on broker-2") {
		t.Errorf("got %+v, want producer-1-2 missing on broker-2", list)
	}
}

func TestALeaderThatTheReadMovesIsNoFailover(t *testing.T) {
	for text, want := range map[string]bool{"": true, history.MovesLeaders: false} {
		events := script(hazardRun + strings.ReplaceAll(firstLeads+secondLacks+secondHas+"25150 h leads broker-2 what=leader;"+finishedAfter, ";", "\n")).events(t)
		events[slices.IndexFunc(events, func(e history.Event) bool { return e.What == history.NoteReplicasAsked })].Text = text
		if tested := testedHazards(verdictOf(t, hazardConfig(2), events)); strings.Contains(tested, "leader-change") != want {
			t.Errorf("with the text %q, the tested hazards are %q", text, tested)
		}
	}
}
