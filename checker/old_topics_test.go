package checker

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/history"
)

// ofSideTopics lists the properties that need a side topic.
var ofSideTopics = []string{Conservation, RetrySpacing, OrderByKey, OneOwner, MulticastCompleteness, ReplayCompleteness, StaysGone}

// sideClean uses every feature of a side topic correctly. A line is one of
//
//	<ms> sent|acked|removing|removed <id> [<key>]
//	<ms> channel <channel> [<setting>…]
//	<ms> consumed|finished|requeued|ignored <channel> <id> <consumer> <position>
//	<ms> done <channel> <id> <consumer> <position>      (consumed and finished)
//	<ms> joined|left <channel> - <consumer>
//	<ms> dead|redrive|seeking|sought <channel> [<id>]
//	<ms> counted <channel> <waiting> <expired>
//	<ms> effective|ended <fault kind>
//	<ms> leader-changed
const sideClean script = `
	10   channel retry max_attempts=3 backoff=100000000 multiplier=2 max_backoff=1000000000 msg_timeout=2000000000
	11   channel order ordered=1 in_flight=1 msg_timeout=2000000000
	20   joined order - a
	21   joined order - b
	5000 sent m1 k
	5001 acked m1
	5010 sent m2 k
	5011 acked m2
	5020 sent m3 j
	5021 acked m3
	5030 removing m3
	5031 removed m3
	5100 done order m1 a 1:0
	5110 done order m2 a 1:1
	5200 done retry m2 c 1:1
	5210 consumed retry m1 c 1:0
	5211 requeued retry m1 c 1:0
	5320 consumed retry m1 c 1:0
	5321 requeued retry m1 c 1:0
	5530 consumed retry m1 c 1:0
	5531 requeued retry m1 c 1:0
	6000 channel late
	7000 seeking late
	7001 sought late
	7010 done late m1 d 1:0
	7011 done late m2 d 1:1
	30000 dead retry m1
	30001 counted retry 0 0
	30002 counted order 0 0
	30003 counted late 0 0`

func sideEvents(t *testing.T, s script) []history.Event {
	t.Helper()
	var list []history.Event
	for _, line := range s.lines(t) {
		w := append(strings.Fields(line), "", "", "", "")
		ms, _ := strconv.ParseInt(w[0], 10, 64) // script.lines has checked it
		e := history.Event{T: ms * 1e6, Src: "harness", Ev: history.Note, What: "side-" + w[1], Topic: "side", Channel: w[2], ID: strings.Trim(w[3], "-"), Consumer: w[4], Pos: w[5]}
		switch w[1] {
		case "sent", "acked", "removing", "removed":
			e.Channel, e.ID, e.Text = "", w[2], w[3]
		case "channel":
			e.ID, e.Consumer, e.Pos, e.Text = "", "", "", strings.TrimSpace(strings.Join(w[3:], " "))
		case "done":
			e.What = history.NoteSideConsumed
			list = append(list, e)
			e.What = history.NoteSideFinished
		case "sought":
			e.Defer = 5e9
		case "counted":
			e.ID, e.Consumer, e.Defer, e.Size, e.Held = "", "", 15e9, int(w[3][0]-'0'), int(w[4][0]-'0')
		case history.EdgeEffective, history.EdgeEnded:
			e = history.Event{T: e.T, Src: e.Src, Ev: history.Fault, What: w[2], Target: "broker-1", Edge: w[1], Ref: 1}
		case history.NoteLeaderChanged:
			e = history.Event{T: e.T, Src: e.Src, Ev: history.Note, What: w[1]}
		}
		list = append(list, e)
	}
	return number(list)
}

func sideVerdict(t *testing.T, events []history.Event) Verdict {
	t.Helper()
	cfg := testConfig()
	cfg.Required = ofSideTopics
	return verdictOf(t, cfg, events)
}

// TestSideViolations makes one mistake at a time. The first case of each property is also
// saved in testdata.
func TestSideViolations(t *testing.T) {
	saved := map[string]bool{}
	covered := map[string]bool{}
	for _, tc := range []struct {
		slug, code string
		edits      []string
	}{
		{Conservation, causeUnaccounted, []string{"- 30000 dead retry m1"}},
		{Conservation, causeCountedTwice, []string{"+ 30000 dead retry m1"}},
		{Conservation, causeStoredTwice, []string{"+ 8000 done late m2 d 1:7"}},
		{Conservation, causeStoredTwice, []string{"+ 8000 redrive retry", "+ 8100 done retry m2 c 1:7"}},
		{Conservation, causeSidePhantom, []string{"+ 8000 done late m9 d 1:7"}},
		{Conservation, causeNeverSettled, []string{"- 30000 dead retry m1", "- 30001 counted retry 0 0", "+ 30001 counted retry 1 0"}},
		{Conservation, causeFinishedReturned, []string{"+ 9000 done retry m2 c 1:1"}},
		{RetrySpacing, causeRetriedEarly, []string{"- 5530 consumed retry m1 c 1:0", "+ 5450 consumed retry m1 c 1:0"}},
		{RetrySpacing, causeRetriedTooOften, []string{"+ 9000 effective kill", "+ 9100 ended kill", "+ 9500 consumed retry m1 c 1:0"}},
		{RetrySpacing, causeDeadTooSoon, []string{"- 5531 requeued retry m1 c 1:0", "+ 9000 effective kill", "+ 9100 ended kill"}},
		{RetrySpacing, causeDeadTooSoon, []string{"- 5531 requeued retry m1 c 1:0", "+ 9000 effective pause", "+ 9050 ended pause"}},
		{RetrySpacing, causeRetriedEarly, []string{"- 5530 consumed retry m1 c 1:0", "+ 5450 consumed retry m1 c 1:0", "+ 100 effective clock-jump", "+ 200 ended clock-jump", "+ 5400 joined retry - x"}},
		{OrderByKey, causeKeyOutOfOrder, []string{"- 5100 done order m1 a 1:0", "+ 5120 done order m1 a 1:0"}},
		{OrderByKey, causeKeyOutOfOrder, []string{"- 5100 done order m1 a 1:0", "+ 5100 consumed order m1 a 1:0", "+ 5101 requeued order m1 a 1:0", "+ 5300 done order m1 a 1:0"}},
		{OrderByKey, causeKeyOutOfOrder, []string{"+ 5800 sent m4 k", "+ 5801 sent m5 k", "+ 5802 acked m4", "+ 5803 acked m5", "+ 5810 sent m6 k", "+ 5811 removing m4", "+ 5812 removing m5",
			"- 5110 done order m2 a 1:1", "+ 5820 done order m6 a 1:5", "+ 5830 done order m2 a 1:1"}},
		{OrderByKey, causeKeySplit, []string{"+ 5900 sent m4 k", "+ 5910 done order m4 a 2:0"}},
		{OneOwner, causeTwoOwners, []string{"+ 5900 sent m4 x", "+ 5901 sent m5 y", "+ 5905 joined order - e", "+ 5910 consumed order m4 a 1:3", "+ 5920 done order m5 e 1:4"}},
		{OneOwner, causeOwnerChanged, []string{"- 5110 done order m2 a 1:1", "+ 5110 done order m2 b 1:1"}},
		{OneOwner, causeOwnerChanged, []string{"- 5100 done order m1 a 1:0", "- 5110 done order m2 a 1:1", "+ 5100 consumed order m1 a 1:0", "+ 7200 done order m1 b 1:0",
			"+ 20000 consumed order m2 b 1:1", "+ 20001 requeued order m2 b 1:1", "+ 20010 done order m2 a 1:1"}},
		{MulticastCompleteness, causeChannelSkipped, []string{"- 5200 done retry m2 c 1:1"}},
		{MulticastCompleteness, causeChannelSkipped, []string{"- 5200 done retry m2 c 1:1", "- 30001 counted retry 0 0", "+ 30001 counted retry 0 1"}},
		{MulticastCompleteness, causeBeforeChannel, []string{"+ 6500 done late m1 d 1:0"}},
		{ReplayCompleteness, causeNotReplayed, []string{"- 7010 done late m1 d 1:0"}},
		{ReplayCompleteness, causeNotReplayed, []string{"+ 8000 seeking late", "+ 8001 sought late", "+ 8010 done late m1 d 1:0"}},
		{StaysGone, causeRemovedDelivered, []string{"+ 7012 done late m3 d 2:0"}},
	} {
		events := sideEvents(t, sideClean.edit(t, tc.edits...))
		if !saved[tc.slug] {
			events, saved[tc.slug] = asSaved(t, tc.slug, events), true
		}
		covered[tc.code] = true
		for _, p := range sideVerdict(t, events).Properties {
			if p.Slug == tc.slug && (p.Total != 1 || p.Violations[0].Code != tc.code) || p.Slug != tc.slug && p.Total != 0 {
				t.Errorf("%v: %s has the violations %+v; want only one %s of %s", tc.edits, p.Slug, p.Violations, tc.code, tc.slug)
			}
		}
	}
	ofNotes := []string{ // the model's tests show the other causes
		causeUnaccounted, causeCountedTwice, causeStoredTwice, causeSidePhantom, causeNeverSettled, causeFinishedReturned, causeRetriedEarly, causeRetriedTooOften, causeDeadTooSoon,
		causeKeyOutOfOrder, causeKeySplit, causeTwoOwners, causeOwnerChanged, causeChannelSkipped, causeBeforeChannel, causeNotReplayed, causeRemovedDelivered,
	}
	for _, c := range causesOf(ofSideTopics) {
		if slices.Contains(ofNotes, c.Code) && !covered[c.Code] {
			t.Errorf("no case shows the cause %s", c.Code)
		}
	}
}

func TestSideOdditiesPass(t *testing.T) {
	for name, edits := range map[string][]string{
		"nothing unusual":                           nil,
		"a message expires":                         {"+ 12 channel brief ttl=1000000", "+ 30004 counted brief 0 2"},
		"a publish is never confirmed":              {"+ 5900 sent m4 k"},
		"a removal is never confirmed":              {"- 5031 removed m3", "+ 5900 sent m4", "+ 5901 removing m4", "+ 5902 removed m4", "+ 7012 done late m3 d 2:0"},
		"a dead letter is redriven":                 {"- 30000 dead retry m1", "+ 8000 redrive retry", "+ 8100 done retry m1 c 1:7"},
		"a failover forgets a failure":              {"+ 6400 leader-changed", "+ 6410 consumed retry m1 c 1:0", "+ 6411 requeued retry m1 c 1:0"},
		"a failover repeats older messages":         {"+ 9000 leader-changed", "+ 9010 done order m1 b 1:0", "+ 9020 done order m2 b 1:1"},
		"a slow broker counts a timeout":            {"- 5531 requeued retry m1 c 1:0", "+ 6600 slow", "+ 7600 slow", "+ 8600 slow"},
		"a paused broker counts a timeout":          {"- 5531 requeued retry m1 c 1:0", "+ 6600 effective pause", "+ 9100 ended pause"},
		"a partition moves when its owner leaves":   {"- 5110 done order m2 a 1:1", "+ 5105 left order - a", "+ 5110 done order m2 b 1:1"},
		"a timeout moves a partition for a while":   {"- 5100 done order m1 a 1:0", "- 5110 done order m2 a 1:1", "+ 5100 consumed order m1 a 1:0", "+ 5105 ignored order m1 a 1:0", "+ 7200 done order m1 b 1:0", "+ 16000 done order m2 a 1:1"},
		"a channel is created during a publish":     {"+ 5990 sent m4", "+ 6001 acked m4", "+ 6010 done retry m4 c 1:3", "+ 6011 done order m4 a 1:3", "+ 6012 done late m4 d 1:3", "+ 7012 done late m4 d 1:3"},
		"an old message is trimmed before a replay": {"+ 100 sent m0", "+ 101 acked m0", "+ 110 done retry m0 c 3:0", "+ 111 done order m0 a 3:0"},
	} {
		v := sideVerdict(t, sideEvents(t, sideClean.edit(t, edits...)))
		for _, p := range v.Properties {
			if slices.Contains(ofSideTopics, p.Slug) && p.Status != Pass {
				t.Errorf("%s: %s is %s: %s %+v", name, p.Slug, p.Status, p.Reason, p.Violations)
			}
		}
	}
}

func TestSidePropertiesNeedEvidence(t *testing.T) {
	const begun script = `
		10   channel retry max_attempts=3
		11   channel order ordered=1
		5000 sent m1 k
		5010 consumed retry m1 c 1:0
		5011 consumed order m1 a 1:0
		5030 removing m1
		5040 seeking order`
	events := sideEvents(t, begun)
	for _, slug := range ofSideTopics {
		if p := verdictOf(t, testConfig(), events).property(t, slug); p.Status != Inconclusive {
			t.Errorf("%s is %s although the run has only begun to use the feature", slug, p.Status)
		}
	}
}

func TestImpossibleSideNotesAreRefused(t *testing.T) {
	for _, s := range []script{"1 sent m1", "1 channel c backoff=soon", "1 channel c\n2 acked m1", "1 channel c\n2 sent m1\n3 sent m1", "1 channel c\n2 seeking other"} {
		c := New(testConfig())
		if !slices.ContainsFunc(sideEvents(t, s), func(e history.Event) bool { return c.Observe(&e) != nil }) {
			t.Errorf("the history %q is accepted", s)
		}
	}
}
