package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// missedSends returns the lines of messages of 1,000 bytes that are acknowledged while broker-1 is away.
func missedSends(count int) (lines string) {
	for i := range count {
		at, id := 3100+10*i, 10+i
		lines += fmt.Sprintf("%d p1 attempt %d size=1000; %d p1 ack %d; %d o1 consume p1-%d @%d size=1000;", at, id, at+1, id, at+2, id, id)
	}
	return lines
}

func TestTheHazardsOfARepairNeedTheirEvidence(t *testing.T) {
	const (
		unanswered = "2500 p1 attempt 2; 2900 p1 unknown 2;"
		refused    = "2500 p1 attempt 2; 2900 p1 fail 2;"
		resent     = "7100 p1 attempt 2; 7101 p1 ack 2; 7102 o1 consume p1-2 @2;"
		resentSoon = "3050 p1 attempt 2; 3051 p1 ack 2; 3052 o1 consume p1-2 @2;"
		servesMore = "7200 p1 attempt 60; 7201 p1 ack 60; 7202 o1 consume p1-60 @60;"
		leadsAgain = "7000 h leads broker-1 what=leader;"
		atFirst    = "1900 p1 connected target=broker-1;"
		atSecond   = "3000 p1 disconnected target=broker-1; 3001 p1 connected target=broker-2;"
		killed     = "2000 h fault kill broker-1 effective 1; 4000 h fault kill broker-1 ended 1;"
		isRead     = "6000 h replicas-asked; 6100 h replica-read broker-1; 6200 h replicas-done;"
	)
	struckAt := func(bytes int) string {
		return fmt.Sprintf("5000 h fault pause broker-2 effective 5; 5001 h received broker-1 size=%d; 5500 h fault pause broker-2 ended 5;", bytes)
	}
	cutFrom := func(peer string) string {
		return "3050 h fault partition broker-1 effective 1 peer=" + peer + "; 4000 h fault partition broker-1 ended 1;"
	}
	const thirdLeads = "3060 h leads broker-3 what=leader;"
	outrun := leaderCutOff + secondLeads + missedSends(40)
	for name, c := range map[string]struct{ lines, want string }{
		"nobody looks at the former leader":        {outrun + unanswered + struckAt(9000), ""},
		"it is read":                               {outrun + unanswered + isRead, "diverged-log"},
		"its read fails":                           {outrun + unanswered + strings.Replace(isRead, "broker-1", "broker-1 text=behind", 1), ""},
		"another is read":                          {outrun + unanswered + strings.Replace(isRead, "broker-1", "broker-2", 1), ""},
		"it got no publish":                        {outrun + isRead, ""},
		"it was down":                              {killed + secondLeads + missedSends(40) + unanswered + isRead, ""},
		"it was not replaced":                      {leaderCutOff + missedSends(40) + unanswered + isRead, ""},
		"the others served without a named leader": {atFirst + leaderCutOff + "2400 p1 attempt 3; 2450 p1 unknown 3;" + atSecond + missedSends(40) + isRead, "diverged-log"},
		"it alone served":                          {atFirst + leaderCutOff + unanswered + missedSends(40) + isRead, ""},
		"the others wrote little":                  {leaderCutOff + secondLeads + missedSends(31) + unanswered + struckAt(9000) + isRead, ""},
		"its repair is struck":                     {killed + secondLeads + missedSends(40) + struckAt(9000) + isRead, "catch-up"},
		"it was cut off from the leader":           {secondLeads + cutFrom("broker-2") + missedSends(40) + struckAt(9000) + isRead, "catch-up"},
		"it was cut off from a follower":           {secondLeads + cutFrom("broker-3") + missedSends(40) + struckAt(9000) + isRead, ""},
		"it reached the next leader":               {secondLeads + cutFrom("broker-2") + thirdLeads + missedSends(40) + struckAt(9000) + isRead, ""},
		"its repair has not begun":                 {killed + secondLeads + missedSends(40) + struckAt(500) + isRead, ""},
		"its repair is over":                       {killed + secondLeads + missedSends(40) + struckAt(39000) + isRead, ""},
		"it leads and gets the old send":           {outrun + unanswered + leadsAgain + resent, "diverged-log leader-return"},
		"it leads without serving":                 {outrun + unanswered + leadsAgain + "29000 h leads broker-2 what=leader;", ""},
		"the old send came before it led":          {outrun + unanswered + resentSoon + leadsAgain + servesMore, "diverged-log"},
		"the old send had got an answer":           {outrun + refused + leadsAgain + resent, "diverged-log"},
		"another broker leads and gets that":       {outrun + unanswered + strings.Replace(leadsAgain, "broker-1", "broker-3", 1) + resent, ""},
	} {
		tested := strings.Fields(testedHazards(hazardVerdict(t, hazardConfig(3), firstLeads+backlogDelivered+c.lines)))
		ofRepair := slices.DeleteFunc(tested, func(h string) bool { return !slices.Contains([]string{"diverged-log", "catch-up", "leader-return"}, h) })
		if got := strings.Join(ofRepair, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALeaderThatWasAskedForIsNoFailover(t *testing.T) {
	const asked = "2900 h leader-asked broker-2; 3100 h leader-settled broker-2;"
	for lines, want := range map[string]bool{"": true, asked: false} {
		tested := testedHazards(hazardVerdict(t, hazardConfig(3), firstLeads+secondLeads+backlogDelivered+lines))
		if strings.Contains(tested, "leader-change") != want {
			t.Errorf("with %q, the run has tested %q", lines, tested)
		}
	}
}

func TestAGapInAnEarlyReadRemainsAViolation(t *testing.T) {
	earlier := strings.ReplaceAll(secondLacks, "25", "15")
	for name, c := range map[string]struct {
		lines string
		want  []int64
	}{
		"a later repair fills it": {earlier + secondLacks + secondHas, []int64{16_201e6}},
		"it stays":                {earlier + secondLacks, []int64{16_201e6}},
		"it arises later":         {earlier + "15200 h replica-has broker-2 p1-1;" + secondLacks, []int64{26_201e6}},
	} {
		var times []int64
		for _, v := range hazardVerdict(t, hazardConfig(2), c.lines+finishedAfter).property(t, NoDataLoss).Violations {
			times = append(times, v.T)
		}
		if !slices.Equal(times, c.want) {
			t.Errorf("%s: the violations are at %v, want %v", name, times, c.want)
		}
	}
}

func TestAcksAtAnotherBrokerShowThatALeaderWasReplaced(t *testing.T) {
	const cutOff = "1900 p1 connected target=broker-1; 2400 p1 attempt 3; 2450 p1 unknown 3;" + leaderCutOff
	for moves, want := range map[string]bool{"": false, "3000 p1 disconnected target=broker-1; 3001 p1 connected target=broker-2;": true} {
		tested := testedHazards(hazardVerdict(t, hazardConfig(3), firstLeads+backlogDelivered+cutOff+moves+missedSends(40)))
		if strings.Contains(tested, "partition") != want {
			t.Errorf("with %q, the run has tested %q", moves, tested)
		}
	}
}
