package checker

import (
	"strconv"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/history"
)

// settledRun has a kill that ends at 3 s, and a wait from 4 s. With a lease of 5 s and a bound of 4 s, a
// message is stranded at 12 s.
const settledRun = killOne + "4000 h settling defer=5000; 8000 p1 tick; 11900 p1 tick; 12500 p1 tick; 15000 p1 tick; 17900 p1 tick;"

func strandedCodes(t *testing.T, lines string) string {
	t.Helper()
	var codes []string
	cfg := hazardConfig(1)
	cfg.Exact = true
	for _, p := range hazardVerdict(t, cfg, lines).Properties {
		for _, v := range p.Violations {
			if p.Slug == Drain || p.Slug == NoDataLoss {
				codes = append(codes, v.Code)
			}
		}
	}
	return strings.Join(codes, " ")
}

func TestAMessageIsStrandedAfterItsLeaseAndTheRecoveryBound(t *testing.T) {
	const another = "200 p1 attempt 2; 201 p1 ack 2;"
	deliveredAt := func(ms string) string { return ms + " o1 consume p1-1 @1 target=broker-1;" }
	for _, c := range []struct{ name, lines, want string }{
		{"in time", settledRun + deliveredAt("11950"), ""},
		{"late", settledRun + deliveredAt("13000"), CauseMessageStranded},
		{"brought back by a later restart", settledRun + "18000 h episode-ended;" + backlogDelivered, CauseMessageStranded},
		{"lost", settledRun, causeAckedMessageLost},
		{"without a wait", killOne + backlogDelivered, ""},
		{"behind a backlog that moves", settledRun + another + "11000 o1 consume p1-2 @2;" + deliveredAt("14900"), ""},
		{"overtaken by newer messages", settledRun + "5000 p1 attempt 2; 5001 p1 ack 2; 11000 o1 consume p1-2 @2;" + deliveredAt("14900"), CauseMessageStranded},
		{"not due yet", settledRun + strings.Replace(requeued, "4000", "11000", 1) + "14000 o1 consume p1-1 @1 attempts=2", ""},
		{"requeued, and overdue", settledRun + requeued + "14000 o1 consume p1-1 @1 attempts=2", CauseMessageStranded},
		{"on the unread channel", settledRun + "1000 h channel-unread topic=" + testTopic + " channel=ordered;" + backlogDelivered, ""},
	} {
		if got := strandedCodes(t, c.lines); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAStrandedMessageIsCertainBeforeTheDrain(t *testing.T) {
	c := New(hazardConfig(1))
	for _, e := range script(hazardRun + strings.ReplaceAll(settledRun, ";", "\n")).events(t) {
		if e.What == history.PhaseDrain {
			break
		}
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	if list := c.Certain(); len(list) != 1 || list[0].Violations[0].Code != CauseMessageStranded {
		t.Errorf("certain are %+v", list)
	}
}

func TestTheHazardsOfConnectionsVolumeAndReads(t *testing.T) {
	const (
		resetProducer = "150 h fault reset producer-1 effective 5 peer=broker-1; 151 h fault reset producer-1 ended 5;"
		resetConsumer = "150 h fault reset consumer-ordered-1 effective 6 peer=broker-1; 151 h fault reset consumer-ordered-1 ended 6;"
		restart       = "3000 h restarted broker-1; 3200 h ready broker-1;"
	)
	readsFail := func(from string) string {
		return from + " h fault disk-read-error broker-1 effective 9; 7000 h fault disk-read-error broker-1 ended 9;"
	}
	otherReadsFail := strings.Replace(readsFail("3100"), "effective 9", "effective 9 text=elsewhere", 1)
	backlog := func(count int, size string) (lines string) {
		for i := 100; i < 100+count; i++ {
			n := strconv.Itoa(i)
			lines += "500 p1 attempt " + n + " size=" + size + "; 501 p1 ack " + n + "; 21000 o1 consume p1-" + n + " @" + n + " size=" + size + ";"
			size = "10"
		}
		return lines
	}
	for _, c := range []struct{ name, lines, want string }{
		{"resets in both directions", deliveredAtOnce + resetProducer + resetConsumer, "connection-loss"},
		{"a reset of the producer alone", deliveredAtOnce + resetProducer, ""},
		{"resets of idle connections", deliveredAtOnce + strings.ReplaceAll(resetProducer+resetConsumer, "15", "915"), ""},
		{"failing reads in a start", killOne + restart + readsFail("3100") + backlogDelivered, "node-crash read-error"},
		{"failing reads of other files", killOne + restart + otherReadsFail + backlogDelivered, "node-crash"},
		{"and then of messages", killOne + restart + otherReadsFail + "3300 h met-messages target=broker-1;" + backlogDelivered, "node-crash read-error"},
		{"failing reads long after the start", killOne + restart + readsFail("6500") + backlogDelivered, "node-crash"},
		{"a large backlog", killOne + backlog(faults.LargeBacklog, "300000") + backlogDelivered, "node-crash large-backlog"},
		{"many small messages", killOne + backlog(faults.LargeBacklog, "10") + backlogDelivered, "node-crash"},
		{"few messages", killOne + backlog(20, "300000") + backlogDelivered, "node-crash"},
	} {
		if got := testedHazards(hazardVerdict(t, hazardConfig(1), c.lines)); got != c.want {
			t.Errorf("%s: tested %q, want %q", c.name, got, c.want)
		}
	}
}

func TestADiskErrorExcusesOnlyTheFinishesOfItsTime(t *testing.T) {
	for finishedAt, mustFail := range map[string]bool{"1200": false, "1600": true} {
		lines := diskFull + finishedAt + " o1 consume p1-1 @1 target=broker-1;" + deliveredAgain
		for _, p := range hazardVerdict(t, hazardConfig(1), lines).Properties {
			checksFinishes := p.Slug == DeliveryGuarantee || p.Slug == AckFinality
			if checksFinishes && (p.Status == Fail) != mustFail {
				t.Errorf("a finish at %s ms: %s is %s", finishedAt, p.Slug, p.Status)
			}
		}
	}
}

// The harness kills the consumers of an interrupted run, and the broker delivers their messages again.
func TestARunThatIsCutShortExplainsItsLastRedeliveries(t *testing.T) {
	for redeliveredAt, want := range map[string]int64{"1100": 1, "4990": 0, "5010": 0} {
		lines := "1000 o1 consume p1-1 @1 target=broker-1; 1001 o1 lost p1-1 @1; 4900 p1 tick; 5000 h cut-short;" +
			redeliveredAt + " o1 consume p1-1 @1 attempts=2 target=broker-1"
		if got := hazardVerdict(t, hazardConfig(1), lines).property(t, DeliveryGuarantee).Total; got != want {
			t.Errorf("a redelivery at %s ms: %d violations, want %d", redeliveredAt, got, want)
		}
	}
}

func TestAFrozenConsumerMustNotKeepItsMessages(t *testing.T) {
	const frozen = `1000 o1 consume p1-1 @1 target=broker-1; 1001 o1 lost p1-1 @1;
		2000 h fault pause consumer-ordered-1 effective 1; 2001 h settling defer=5000 target=consumer-ordered-1;
		8000 p1 tick; 11500 p1 tick; 15000 p1 tick; 17900 p1 tick; 18000 h fault pause consumer-ordered-1 ended 1;`
	cfg := hazardConfig(1)
	cfg.Streams[0].Consumers = append(cfg.Streams[0].Consumers, "consumer-ordered-2")
	for takenOverAt, want := range map[string]int64{"10900": 0, "19000": 1} {
		lines := frozen + takenOverAt + " o2 consume p1-1 @1 attempts=2 target=broker-1"
		if got := hazardVerdict(t, cfg, lines).property(t, Drain).Total; got != want {
			t.Errorf("taken over at %s ms: %d violations, want %d", takenOverAt, got, want)
		}
	}
}

func TestALateMessageIsNotStrandedIfTheMachineWasMostlyBusy(t *testing.T) {
	for note, want := range map[string]Status{
		"h starved broker-1 defer=680":   Inconclusive,
		"o1 client-starved o1 defer=680": Inconclusive,
		"h starved broker-1 defer=300":   Fail,
	} {
		lines := settledRun + "28000 o1 consume p1-1 @1 target=broker-1;"
		for at := 4000; at <= 28_000; at += 1000 {
			lines += strconv.Itoa(at) + " " + note + ";"
		}
		p := hazardVerdict(t, hazardConfig(1), lines).property(t, Drain)
		if p.Status != want || want == Inconclusive && !strings.Contains(p.Reason, "for most of that time") {
			t.Errorf("%s: got %+v, want %s", note, p, want)
		}
	}
}
