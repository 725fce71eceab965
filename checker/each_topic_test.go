package checker

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/sidetopic"
)

// topicEvents turns a script about one side topic into a history. Message n has the position n,
// and belongs to lane a. A line is one of
//
//	<s> declared <replicas> [<rule>]
//	<s> acked|received|finished|unanswered <message>
//	<s> done|absent|refused|unknown <request> [<message or replicas>]
//	<s> read <messages of broker-1> <of broker-2> ...   (digits, or - for none)
//	<s> drained|stuck
//	<s> absent-broker|ready-broker <broker>
//	<s> <fault> <broker> <seconds>
func topicEvents(t *testing.T, s script) (list []history.Event) {
	t.Helper()
	for n, line := range s.lines(t) {
		words := append(strings.Fields(line), "", "")
		seconds, _ := strconv.ParseInt(words[0], 10, 64)
		for i, e := range topicLine(words[1:], n+1) {
			e.T += seconds*1e9 + int64(100*n+i)
			e.Src = "harness"
			if e.Ev == "" {
				e.Ev, e.Topic, e.Channel = history.Note, "side-01", sidetopic.LaneFast
			}
			list = append(list, e)
		}
	}
	slices.SortStableFunc(list, func(a, b history.Event) int { return int(a.T - b.T) })
	return number(list)
}

func topicLine(words []string, ref int) (list []history.Event) {
	verb, arg := words[0], words[1]
	about := func(what string) history.Event { return history.Event{What: what, ID: arg, Pos: arg} }
	size, _ := strconv.Atoi(words[2])
	switch verb {
	case "declared":
		replicas, _ := strconv.Atoi(arg)
		rule := history.Event{What: sidetopic.NoteRule, Text: words[2]}
		if rule.Text == sidetopic.RuleLimit {
			rule.Size = 1
		}
		return []history.Event{{What: sidetopic.NoteDeclared, Size: replicas}, rule}
	case "acked":
		return []history.Event{about(sidetopic.NoteSent), about(sidetopic.NoteAcked)}
	case "received":
		return []history.Event{about(sidetopic.NoteReceived)}
	case "finished":
		return []history.Event{about(sidetopic.NoteFinishing), about(sidetopic.NoteFinished)}
	case "unanswered":
		return []history.Event{about(sidetopic.NoteFinishing), about(sidetopic.NoteFinishUnknown)}
	case "done", "absent", "refused", "unknown":
		return []history.Event{{What: sidetopic.NoteRequest, Text: arg, ID: words[2], Size: size}, {What: "topic-" + verb}}
	case "read":
		for i, held := range strings.Fields(strings.Join(words[1:], " ")) {
			broker := "broker-" + strconv.Itoa(i+1)
			for _, digit := range strings.Trim(held, "-") {
				list = append(list, history.Event{What: sidetopic.NoteHeld, Target: broker, ID: string(digit), Pos: string(digit)})
			}
			list = append(list, history.Event{What: sidetopic.NoteRead, Target: broker})
		}
		return append(list, history.Event{What: sidetopic.NoteCompared})
	case history.NoteAbsent + "-broker", history.NoteReady + "-broker":
		return []history.Event{{What: strings.TrimSuffix(verb, "-broker"), Target: arg}}
	case "drained":
		return []history.Event{{What: sidetopic.NoteDrained}}
	case "stuck":
		return []history.Event{{What: sidetopic.NoteStuck, Defer: 60e9, Text: "a publish: no answer"}}
	}
	fault := history.Event{Ev: history.Fault, What: verb, Target: arg, Ref: ref, Edge: history.EdgeEffective}
	end := fault
	end.T, end.Edge = int64(size)*1e9, history.EdgeEnded
	return []history.Event{fault, end}
}

func topicResult(t *testing.T, s string) Property {
	t.Helper()
	c := New(Config{Exact: true})
	for _, e := range topicEvents(t, script(strings.ReplaceAll(s, ";", "\n"))) {
		if err := c.Observe(&e); err != nil {
			t.Fatalf("%s: %v", s, err)
		}
	}
	all := c.Verdict().Properties
	return all[slices.IndexFunc(all, func(p Property) bool { return p.Slug == EachTopic })]
}

// Each case has a history that the rules allow, and one that differs in a detail and is a violation.
func TestEachTopicExcusesOnlyWhatItsRulesExplain(t *testing.T) {
	for _, c := range []struct{ name, script, allowed, violating, cause string }{
		{"a replica may have more", "1 declared 3; 2 acked 1; 3 acked 2; 4 done delete-message 1; 9 read 12 2 X", "2", "1", causeTopicDiverged},
		{"a removal must work somewhere", "1 declared 3; 2 acked 1; 3 acked 2; 4 done trim 2; 9 read 12 12 X", "2", "12", causeTopicRevives},
		{"a refusal removes nothing", "1 declared 3; 2 acked 1; 4 X delete-message 1; 9 read - - -", "unknown", "refused", causeTopicLoses},
		{"a trim keeps the message that it names", "1 declared 3; 2 acked 1; 3 acked 2; 4 done trim 2; 9 read X X X", "2", "-", causeTopicLoses},
		{"a limit keeps the newest", "1 declared 3 limit; 2 acked 1; 3 acked 2; 9 read X X X", "2", "1", causeTopicLoses},
		{"only a queue removes finished messages", "1 declared 3 X; 2 acked 1; 3 unanswered 1; 9 read - - -", "removes-finished", "unsynced", causeTopicLoses},
		{"a new consumer is owed new messages", "1 declared 3 needs-consumer; 3 done delete-consumer; X acked 1; 9 read - - -", "2", "4", causeTopicLoses},
		{"an unanswered deletion ends", "1 declared 3; 2 unknown delete-topic; 3 absent delete-topic; X acked 1; 99 read - - -", "20", "40", causeTopicLoses},
		{"a deleted topic's messages are gone", "1 declared 3; 2 acked 1; 3 X delete-topic; 9 read - - 1", "absent", "done", causeTopicRevives},
		{"a late removal hits the next topic only", "1 declared 3; 2 acked 1; 3 unknown trim 1; 4 X delete-topic; 5 acked 2; 9 read - - -", "done", "refused", causeTopicLoses},
		{"one replica needs its disk", "1 declared X unsynced; 2 acked 1; 3 power-loss broker-1 1; 9 read -", "1", "2", causeTopicLoses},
		{"a synced replica survives a power loss", "1 declared 1 X; 2 acked 1; 3 power-loss broker-1 1; 9 read -", "unsynced", "lazy-finish", causeTopicLoses},
		{"a power loss explains only earlier messages", "1 declared 1 unsynced; X acked 1; 3 power-loss broker-1 1; 9 read -", "2", "6", causeTopicLoses},
		{"a topic that shrank has few replicas", "1 declared 3 unsynced; 2 acked 1; 2 X scale 1; 3 power-loss broker-1 1; 9 read -", "unknown", "refused", causeTopicLoses},
		{"damage excuses its own replica", "1 declared 3; 2 acked 1; 3 file-damage X 1; 9 read 1 - 1", "broker-2", "broker-1", causeTopicDiverged},
		{"a reset allows a redelivery", "1 declared 3; 2 acked 1; 3 finished 1; 4 X reset-offsets; 9 received 1", "done", "refused", causeTopicForgets},
		{"a reset must redeliver", "1 declared 3; 2 acked 1; 3 finished 1; 4 X reset-offsets; 9 drained", "unknown", "done", causeTopicWithholds},
		{"a lazy finish is soon written", "1 declared 1 lazy-finish; 2 acked 1; 3 finished 1; X kill broker-1 1; 30 received 1", "4", "20", causeTopicForgets},
		{"a former leader answers only during its fault", "1 declared 3; 2 acked 1; 3 finished 1; 4 pause broker-1 5; X received 1", "9", "30", causeTopicForgets},
		{"a late commit moves only an offset back", "1 declared 3 X; 2 acked 1; 2 acked 2; 3 unanswered 1; 4 finished 2; 9 received 2", "cumulative", "unsynced", causeTopicForgets},
		{"a delivery is no finish", "1 declared 3; 2 acked 1; 3 X 1; 9 drained", "unanswered", "received", causeTopicWithholds},
		{"only few replicas need a damaged broker", "1 declared X; 3 file-damage broker-1 1; 100 stuck; 110 drained", "2", "3", causeTopicStuck},
		{"a deletion by ID cannot be late", "1 declared 3 X; 2 unknown delete-topic; 3 done delete-topic; 4 acked 1; 9 read - - -", "unsynced", "deletes-by-id", causeTopicLoses},
		{"a new topic has its replicas again", "1 declared 3 unsynced; 2 X scale 1; 3 done delete-topic; 4 acked 1; 5 power-loss broker-1 1; 9 read -", "unknown", "done", causeTopicLoses},
		{"a lazy trim needs two crashes", "1 declared 3 lazy-trim; 2 acked 1; 2 acked 2; 3 done trim 2; 5 kill broker-1 1; 9 kill X 1; 20 read 12 12 12", "broker-2", "broker-1", causeTopicRevives},
		{"a late finish removes only from a queue", "1 declared 3 X; 2 acked 1; 3 unanswered 1; 4 done delete-topic; 5 acked 2; 9 read - - -", "removes-finished", "cumulative", causeTopicLoses},
		{"a late removal ends", "1 declared 3; 2 acked 1; 3 unknown trim 1; 4 done delete-topic; X acked 2; 99 read - - -", "20", "40", causeTopicLoses},
		{"an absent broker is judged elsewhere", "1 declared 3; 5 absent-broker broker-1; 9 ready-broker X; 100 stuck; 110 drained", "broker-2", "broker-1", causeTopicStuck},
		{"a fault takes the time of a wait", "1 declared 3; X kill broker-1 1; 100 stuck; 110 drained", "90", "10", causeTopicStuck},
	} {
		if p := topicResult(t, strings.ReplaceAll(c.script, "X", c.allowed)); p.Total != 0 {
			t.Errorf("%s: a false alarm: %s", c.name, p.Violations[0].Detail)
		}
		p := topicResult(t, strings.ReplaceAll(c.script, "X", c.violating))
		if !slices.ContainsFunc(p.Violations, func(v Violation) bool { return v.Code == c.cause }) {
			t.Errorf("%s: want the cause %s, got %+v", c.name, c.cause, p.Violations)
		}
	}
}

func TestASideTopicThatWasNotReadIsNoPass(t *testing.T) {
	if p := topicResult(t, "1 declared 3; 2 acked 1; 3 kill broker-1 1; 4 finished 1; 9 drained; 9 drained"); p.Status != Inconclusive {
		t.Errorf("without a read, the status is %s", p.Status)
	}
	if p := topicResult(t, "1 declared 3; 2 acked 1; 3 kill broker-1 1; 4 finished 1; 8 read 1 1 1; 9 drained; 9 drained"); p.Status != Pass {
		t.Errorf("with a read, the status is %s: %s", p.Status, p.Reason)
	}
}

func TestTwoBugsWithOneCauseGetAGroupEach(t *testing.T) {
	var p eachTopic
	for _, traits := range []string{"x=1 op=scale", "x=2 op=scale", "x=1 op=trim y=1", "x=1 op=trim y=2", "x=1 op=elect", "x=2 op=elect", "x=2 op=trim", "x=1", "x=2", "x=1", "x=2", "x=1", "x=1", "x=1", "x=1", "x=2", "x=2", "x=2"} {
		p.topics = append(p.topics, &judgedTopic{traits: strings.Fields(traits)})
	}
	var got []string
	for _, g := range p.groupsOf(p.topics[:4]) {
		got = append(got, strings.Join(g.traits, " "))
	}
	if want := []string{"op=scale", "x=1 op=trim"}; !slices.Equal(got, want) {
		t.Errorf("the groups share %q, want %q", got, want)
	}
}
