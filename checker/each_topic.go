package checker

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
)

// EachTopic is the name (slug) of the property each-topic.
const EachTopic = "each-topic"

const (
	causeTopicLoses      = "topic-message-lost"
	causeTopicDiverged   = "topic-replica-lacks-message"
	causeTopicWithholds  = "topic-message-undelivered"
	causeTopicForgets    = "topic-finish-forgotten"
	causeTopicRevives    = "topic-removed-message-present"
	causeTopicInvents    = "topic-foreign-message"
	causeTopicRenumbers  = "topic-position-changed"
	causeTopicStuck      = "topic-stuck"
	causeTopicLagsBehind = "topic-replica-behind"
)

func declareEachTopic() declaration {
	return declaration{
		Entry: Entry{
			Slug: EachTopic, Class: Safety,
			Statement:  "each side topic of workload.topics keeps its acked messages on every replica, delivers them until they are finished and not after a confirmed finish, carries out removals, and works after the faults",
			Needs:      "the plan must have workload.topics, a fault must take effect, and most topics must be read on all their replicas and drained",
			Exemptions: "a request, a limit or the topic's retention may remove a message; an unanswered request may be executed until the brokers have had no fault for 30 s; a topic with fewer than three replicas may lose what that many brokers lost; a topic need not work or catch up while a broker has not come back; damage to a broker's files excuses only that broker's replica; a system that documents it may undo a trim or a finish in a crash soon afterwards; a broker that is cut off or paused may deliver a finished message",
			Headline:   "A side topic did not keep its promises",
		},
		causes: []Cause{
			{EachTopic, causeTopicLoses, "2a89c2c1", nil, "every replica of a side topic lacks an acked message"},
			{EachTopic, causeTopicDiverged, "911a3fd2", nil, "a current replica of a side topic lacks an acked message"},
			{EachTopic, causeTopicWithholds, "3c6deb32", nil, "a side topic did not deliver an acked, unfinished message"},
			{EachTopic, causeTopicForgets, "6a0593b8", nil, "a side topic delivered a message after its finish was confirmed"},
			{EachTopic, causeTopicRevives, "aa766302", nil, "a side topic has a message whose removal was confirmed"},
			{EachTopic, causeTopicInvents, "1c40cf48", nil, "a side topic has a message that was not sent to it"},
			{EachTopic, causeTopicRenumbers, "17c2ea0a", nil, "a position in a side topic was reused or changed"},
			{EachTopic, causeTopicStuck, "bc9d5021", nil, "a side topic did not work after the faults"},
			{EachTopic, causeTopicLagsBehind, "2ebe2838", nil, "a replica of a side topic did not catch up after the faults"},
		},
		counters: []Counter{
			{EachTopic, "topics-checked", "side topics read on every replica and drained", "side topic read on every replica and drained"},
			{EachTopic, "topics-unchecked", "side topics that could not be read on every replica and drained", "side topic that could not be read on every replica and drained"},
			{EachTopic, "operations-during-faults", "operations accepted during a broker's fault, or up to 1 s before it", "operation accepted during a broker's fault, or up to 1 s before it"},
			{EachTopic, "operations-accepted", "operations accepted", "operation accepted"},
			{EachTopic, "topic-messages-acked", "messages acked by side topics", "message acked by a side topic"},
		},
	}
}

// eachTopic judges the side topics of workload.topics, each by itself and by the rules that its
// system documents for its settings. A topic has at most one violation of each cause. The verdict
// says which settings and operations the failing topics share.
//
// The harness bounds the messages of a topic, and all are kept until the end of the run.
type eachTopic struct {
	run *run
	findings
	calls *adminCalls // Ends the excuses for unanswered requests.

	byName map[string]*judgedTopic
	topics []*judgedTopic // In the order of their declaration.

	lostPower, replaced map[string]int64 // When each broker last lost power, and when it was lost for good.
	absent              []string         // The brokers that have not come back, which comes-back judges.
	operations          []int64          // When each operation was accepted.
	acked, checked      int64
}

// observe handles the notes about side topics, and the events in which a broker can lose its copies or stay away.
func (p *eachTopic) observe(e *history.Event) error {
	switch {
	case e.Ev == history.Note && e.What == sidetopic.NoteDeclared:
		return p.declare(e)
	case len(p.topics) == 0 && !sidetopic.IsNote(e.What):
	case e.Ev == history.Fault && faults.Kind(e.What).Spec().CutsPower:
		p.lostPower[strings.Clone(e.Target)] = e.T
	case e.Ev == history.Fault && e.What == string(faults.Replace):
		p.replaced[strings.Clone(e.Target)] = e.T
	case e.Ev == history.Note && e.What == history.NoteAbsent:
		p.absent = withName(p.absent, strings.Clone(e.Target))
	case e.Ev == history.Note && (e.What == history.NoteReady || e.What == history.NoteRemoved):
		p.absent = slices.DeleteFunc(p.absent, func(broker string) bool { return broker == e.Target })
	case e.Ev == history.Note && sidetopic.IsNote(e.What):
		t := p.byName[e.Topic]
		if t == nil {
			return fmt.Errorf("the side topic %.80q was not declared", e.Topic)
		}
		return t.note(e)
	}
	return nil
}

func (p *eachTopic) declare(e *history.Event) error {
	if p.byName == nil {
		p.byName = map[string]*judgedTopic{}
		p.lostPower = map[string]int64{}
		p.replaced = map[string]int64{}
	}
	if e.Topic == "" || p.byName[e.Topic] != nil || runnote.Read[runnote.TopicDeclared](e).Replicas < 1 {
		return fmt.Errorf("a side topic must be declared once, with a name and a number of replicas")
	}
	t := newJudgedTopic(p, e)
	p.byName[t.name] = t
	p.topics = append(p.topics, t)
	return nil
}

// brokersWithLoss returns how many brokers may have lost data that they stored at time t.
func (p *eachTopic) brokersWithLoss(t int64, unsynced bool) (n int) {
	//det:orderfree the brokers are counted
	for name, number := range p.run.brokers {
		isDamaged := p.run.onBrokers.of(number).since(t, dataDamaged) != 0
		if isDamaged || p.replaced[name] >= t || unsynced && p.lostPower[name] >= t {
			n++
		}
	}
	return n
}

// operationsDuringFaults counts the operations that a fault of a broker met, or followed within a second.
func (p *eachTopic) operationsDuringFaults() (n int64) {
	const outage, soon = gone | processStalled | networkDown, 1_000_000_000
	for _, t := range p.operations {
		if p.run.onBrokers.any.during(t, t+soon, outage) != 0 {
			n++
		}
	}
	return n
}

func (p *eachTopic) result() rawResult {
	others := slices.DeleteFunc(slices.Clone(p.topics), (*judgedTopic).isFullyChecked)
	checked := len(p.topics) - len(others)
	j := rawResult{findings: p.run.conclude(&p.findings), checked: p.checked, exposure: counts{
		"topics-checked": int64(checked), "topics-unchecked": int64(len(others)), "topic-messages-acked": p.acked,
		"operations-accepted": int64(len(p.operations)), "operations-during-faults": p.operationsDuringFaults(),
	}}
	p.describeShared(&j.findings)
	switch {
	case len(p.topics) == 0:
		p.run.markUncheckable(&j, "the plan has no workload.topics")
	case len(others) >= checked:
		first := others[0]
		j.missing = []string{fmt.Sprintf("%d of %s were not read on every replica and drained, such as %s: %s",
			len(others), count(len(p.topics), "side topic", "side topics"), first.name, first.whyUnchecked())}
	case p.run.faults.effective == 0:
		j.missing = []string{"no fault took effect"}
	}
	return j
}
