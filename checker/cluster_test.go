package checker

import (
	"path/filepath"
	"testing"

	"pestle/history"
)

// clustered is the history of a passing run with three brokers. broker-1 leads until it is
// killed at 300 ms, and then broker-2 leads. Each consumer is connected to all brokers.
var clustered = clean + script(`
25   o1 connected target=broker-1
25   o1 connected target=broker-2
25   o1 connected target=broker-3
25   s1 connected target=broker-1
25   s1 connected target=broker-2
25   s1 connected target=broker-3
25   s2 connected target=broker-1
25   s2 connected target=broker-2
25   s2 connected target=broker-3
301  o1 disconnected target=broker-1
301  s1 disconnected target=broker-1
301  s2 disconnected target=broker-1
1202 o1 connected target=broker-1
1202 o1 connected target=broker-2
1202 o1 connected target=broker-3
`)

// inCluster returns the history of the cluster run with edits applied. Delivery events
// without a broker default to the current leader. Connection events default to broker-1,
// which restarts at 600 ms.
func inCluster(t *testing.T, edits ...string) []history.Event {
	t.Helper()
	const failover = (1000 + 300) * 1e6
	events := clustered.edit(t, edits...).events(t)
	for i := range events {
		e := &events[i]
		switch {
		case e.Target != "":
		case e.Pos != "" && e.T < failover, e.What == history.NoteConnected, e.What == history.NoteDisconnected:
			e.Target = "broker-1"
		case e.Pos != "":
			e.Target = "broker-2"
		}
	}
	return events
}

// isolated holds edits to the test history that partition broker-1 instead of killing it.
// Until it steps down at 550 ms, broker-1 delivers the already acked messages p1-60 to
// p1-62 and accepts the FIN of p1-60. Meanwhile broker-2 becomes leader and acks p1-63 and
// p1-64. Consumer o1 reaches broker-2 only at 512 ms.
var isolated = []string{
	"- 300 h fault kill broker-1 effective 1", "- 600 h fault kill broker-1 ended 1",
	"+ 300 h fault partition broker-1 effective 1", "+ 600 h fault partition broker-1 ended 1",
	"- 301 o1 disconnected target=broker-1", "+ 550 o1 disconnected target=broker-1",
	"+ 270 p1 attempt 60", "+ 271 p1 ack 60", "+ 272 p1 attempt 61", "+ 273 p1 ack 61", "+ 274 p1 attempt 62", "+ 275 p1 ack 62",
	"+ 310 o1 consume p1-60 @60 target=broker-1", "+ 310 o1 finish p1-60 @60 target=broker-1",
	"+ 311 o1 consume p1-61 @61 target=broker-1", "+ 312 o1 consume p1-62 @62 target=broker-1",
	"+ 490 p1 attempt 63", "+ 491 p1 ack 63", "+ 492 p1 attempt 64", "+ 493 p1 ack 64",
	"+ 505 o1 disconnected target=broker-2", "+ 512 o1 connected target=broker-2",
	"+ 513 o1 consume p1-60 @60", "+ 514 o1 consume p1-61 @61", "+ 515 o1 consume p1-62 @62",
	"+ 610 o1 consume p1-63 @63", "+ 611 o1 consume p1-64 @64",
	"+ 512 s1 consume p1-60 @60", "+ 512 s1 consume p1-61 @61", "+ 512 s1 consume p1-62 @62",
	"+ 513 s1 consume p1-63 @63", "+ 514 s1 consume p1-64 @64",
	"+ 7200 h fault kill broker-3 effective 9", "+ 7300 h fault kill broker-3 ended 9", "+ 7301 h ready broker-3",
}

// forgotten adds an event to the test history: broker-2 redelivers a message although
// broker-1 had committed its FIN.
const forgotten = "+ 604 o1 consume p1-1 @1 attempts=2"

// clusterRuns are the test histories whose files are saved in testdata/cluster.
var clusterRuns = []struct {
	name  string
	slug  string // the only property that must fail; empty if all must pass
	edits []string
}{
	{"failover", "", nil},
	{"acked-message-lost-in-a-failover", NoDataLoss, []string{"- 610 o1 consume p1-2 @3"}},
	{"refused-read-only-yet-seen", DeliveryGuarantee, []string{
		"- 311 p1 fail 3", "+ 311 p1 fail 3 what=error-code text=READ_ONLY_DEGRADED", "- 640 p1 attempt 3", "- 645 p1 ack 3", "+ 645 p1 gave-up 3"}},
	{"finish-forgotten-by-a-new-leader", AckFinality, []string{forgotten}},
	{"finish-lost-with-an-isolated-leader", "", isolated},
}

func TestClusterRuns(t *testing.T) {
	cfg := testConfig()
	cfg.FaultKinds = nil
	for _, test := range clusterRuns {
		t.Run(test.name, func(t *testing.T) {
			v := verdictOf(t, cfg, asSaved(t, filepath.Join("cluster", test.name), inCluster(t, test.edits...)))
			for _, p := range v.Properties {
				if want := wanted(p, test.slug); p.Status != want {
					t.Errorf("%s: %s, want %s", p.Slug, p.Status, want)
				}
			}
			if t.Failed() {
				t.Log(explain(v))
			}
		})
	}
}

// A fault on a minority of the brokers must not stop acks. Here acks stop at 6300 ms, and
// the recovery bound ends at 7300 ms.
func TestAcksContinueDuringAMinorityFault(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"the disk of one broker hangs", []string{"+ 6300 h fault disk-stuck broker-1 effective 9"}, 1},
		{"the producer waits for it", []string{"+ 6300 h fault disk-stuck broker-1 effective 9", "- 6301 p1 connected target=broker-2"}, 0},
		{"one broker is slow", []string{"+ 6300 h fault disk-slow broker-1 effective 9"}, 0},
		{"two of three are gone", []string{"+ 6299 h fault kill broker-2 effective 8", "+ 6300 h fault kill broker-1 effective 9"}, 0},
		{"one of two is gone", []string{"+ 6200 h removed broker-3 size=2", "+ 6300 h fault kill broker-1 effective 9"}, 0},
		{"two of five are gone", []string{"+ 6200 h added broker-5 size=5", "+ 6299 h fault kill broker-3 effective 8", "+ 6300 h fault kill broker-1 effective 9"}, 1},
		{"an upgrade is in progress", []string{"+ 6299 h fault upgrade broker-2 effective 8", "+ 6300 h fault disk-stuck broker-1 effective 9"}, 1},
		{"a service that the brokers may need is gone", []string{"+ 6299 h fault disk-stuck broker-1 effective 9", "+ 6300 h fault kill service-controller effective 8"}, 0},
		{"that service is back", []string{"+ 6298 h fault kill service-controller effective 8", "+ 6299 h fault kill service-controller ended 8", "+ 6300 h fault disk-stuck broker-1 effective 9"}, 1},
		{"a link is cut, too", []string{"+ 6299 h fault cut producer-1 effective 8 peer=broker-2", "+ 6300 h fault disk-stuck broker-1 effective 9"}, 0},
	} {
		edits := append([]string{"+ 20 h ready broker-2", "+ 20 h ready broker-3", "+ 6301 p1 connected target=broker-2"}, test.edits...)
		for _, at := range []string{"6310", "6610", "6910", "7210", "7510"} {
			edits = append(edits, "+ "+at+" p1 attempt 9"+at, "+ "+at+"  p1 unknown 9"+at)
		}
		cfg := testConfig()
		cfg.Available = true
		if p := verdictOf(t, cfg, inCluster(t, edits...)).property(t, ProducerProgress); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d: %v", test.name, p.Total, test.total, p.Violations)
		}
	}
}

// TestFinalityInACluster checks which redeliveries of message p1-1 are violations. Its FIN
// is known to be committed on broker-1 from 258 ms on.
func TestFinalityInACluster(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"the new leader forgot it, as a later message of its tenure shows", []string{forgotten}, 1},
		{"each time", []string{forgotten, "+ 605 o1 consume p1-1 @1 attempts=3"}, 2},
		{"nothing shows that the other broker is not a leader of old", []string{forgotten, "+ 606 o1 connected target=broker-2"}, 0},
		{"not even that it is connected anew", []string{"+ 603 o1 connected target=broker-2", forgotten, "+ 606 o1 connected target=broker-2"}, 0},
		{"what shows it came before", []string{"+ 614 o1 consume p1-1 @1 attempts=2", "+ 615 o1 connected target=broker-2"}, 1},
		{"another broker's later message does not show it", []string{"+ 604 o1 consume p1-1 @1 attempts=2 target=broker-3"}, 0},
		{"its own does", []string{"+ 604 o1 consume p1-1 @1 attempts=2 target=broker-3", "+ 700 o1 consume p1-2 @3 attempts=2 target=broker-3"}, 1},

		{"the broker of the proof, on its old connection, with nothing newer", []string{
			"+ 290 o1 consume p1-1 @1 attempts=2", "+ 298 o1 consume p1-53 @43", "+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 298 s1 consume p1-53 @43"}, 0},
		{"the broker of the proof, on its old connection, behind something newer", []string{
			"+ 299 o1 consume p1-1 @1 attempts=2", "+ 298 o1 consume p1-53 @43", "+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 298 s1 consume p1-53 @43"}, 1},
		{"the broker of the proof, on its old connection, behind something newer and something older", []string{
			"+ 299 o1 consume p1-1 @1 attempts=2", "+ 297 o1 consume p1-53 @43", "+ 287 p1 attempt 53 defer=1", "+ 288 p1 ack 53", "+ 298 s1 consume p1-53 @43",
			"- 265 o1 consume p2-51 @41", "+ 298 o1 consume p2-51 @41"}, 1},
		{"the broker of the proof, on a new connection", []string{"+ 604 o1 consume p1-1 @1 attempts=2 target=broker-1"}, 1},

		{"proven by deliveries of two brokers", []string{"- 258 o1 consume p1-54 @44", "+ 258 o1 consume p1-54 @44 target=broker-2", forgotten}, 0},
		{"served by deliveries of two brokers", []string{"- 153 o1 consume p1-50 @40", "+ 153 o1 consume p1-50 @40 target=broker-2", forgotten}, 0},
		{"the finisher is connected anew to another broker", []string{"+ 160 o1 connected target=broker-2", forgotten}, 1},
		{"the finisher is connected anew to the broker", []string{"+ 160 o1 connected target=broker-1", forgotten}, 0},
		{"another broker's clock was wrong", []string{"+ 160 h fault clock-freeze broker-2 effective 9", "+ 235 h fault clock-freeze broker-2 ended 9", forgotten}, 1},
		{"the broker's clock was wrong", []string{"+ 160 h fault clock-freeze broker-1 effective 9", "+ 235 h fault clock-freeze broker-1 ended 9", forgotten}, 0},
	} {
		v := verdictOf(t, testConfig(), inCluster(t, test.edits...))
		if p := v.property(t, AckFinality); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

// A run tests that finished messages survive a failover only if the delivering broker
// exited or was replaced. Faults on other brokers are irrelevant.
func TestFinalityNeedsABrokerExitOrFailover(t *testing.T) {
	noKill := []string{"- 300 h fault kill broker-1 effective 1", "- 600 h fault kill broker-1 ended 1"}
	for name, test := range map[string]struct {
		edits  []string
		leader string // broker that leads instead of broker-2
		before int64
		status Status
	}{
		"the leader ends":           {nil, "broker-1", 1, Pass},
		"another takes over":        {noKill, "broker-2", 1, Pass},
		"both":                      {nil, "broker-2", 1, Pass},
		"a follower ends":           {append(noKill, "+ 300 h exited broker-3"), "broker-1", 0, Pass},
		"the leader ends too early": {[]string{"- 103 o1 finish p1-1 @1", "+ 103 o1 lost p1-1 @1"}, "broker-2", 0, Inconclusive},
	} {
		events := inCluster(t, test.edits...)
		for i := range events {
			if events[i].Pos != "" && events[i].Target == "broker-2" {
				events[i].Target = test.leader
			}
		}
		p := verdictOf(t, testConfig(), events).property(t, AckFinality)
		if got := p.Counters["durable-finishes-before-failover"]; got != test.before || p.Status != test.status {
			t.Errorf("%s: %d proven before, %s, want %d, %s", name, got, p.Status, test.before, test.status)
		}
	}
}

// TestWhatExplainsADuplicateInACluster checks which faults justify a redelivery of p1-70,
// by broker-2 (which delivered it first) or by another broker.
func TestWhatExplainsADuplicateInACluster(t *testing.T) {
	const (
		same  = "+ 6120 s2 consume p1-70 @50 attempts=2"
		other = "+ 6120 s2 consume p1-70 @50 attempts=2 target=broker-3"
	)
	fault := func(kind, target string) []string {
		return []string{"+ 6105 h fault " + kind + " " + target + " effective 9", "+ 6110 h fault " + kind + " " + target + " ended 9"}
	}
	for _, test := range []struct {
		name  string
		again string
		edits []string
		total int64
	}{
		{"no cause", same, nil, 1},
		{"no cause, another broker", other, nil, 1},
		{"a fault on the broker", same, fault("kill", "broker-2"), 0},
		{"a fault on a follower", same, fault("kill", "broker-1"), 1},
		{"a fault on the broker before", other, fault("pause", "broker-2"), 0},
		{"a fault on the broker after", other, fault("pause", "broker-3"), 0},
		{"a fault on the third broker", other, fault("pause", "broker-1"), 1},
		{"a fault of the network on a follower", same, fault("partition", "broker-1"), 1},
		{"a fault of the network on its way", same, fault("loss", "consumer-shared-1"), 0},
		{"a fault of the network on another way", same, fault("loss", "consumer-ordered-1"), 1},
		{"the broker's unasked exit", same, []string{"+ 6110 h exited broker-2"}, 0},
		{"a follower's unasked exit", same, []string{"+ 6110 h exited broker-3"}, 1},
		{"its connection is lost", same, []string{"+ 6110 s1 disconnected target=broker-2"}, 0},
		{"a follower's connection is lost", same, []string{"+ 6110 s1 disconnected target=broker-1"}, 1},
		{"its connection is lost a little later", same, []string{"+ 7119 s1 disconnected target=broker-2"}, 0},
		{"its connection is lost much later", same, []string{"+ 7121 s1 disconnected target=broker-2"}, 1},
		{"the old leader hears of nothing for a while", other, []string{"+ 11119 s1 disconnected target=broker-2"}, 0},
		{"but not for so long", other, []string{"+ 11121 s1 disconnected target=broker-2"}, 1},
		{"the old leader delivers what the new one has delivered", other, []string{"+ 6900 s2 disconnected target=broker-3"}, 0},
		{"the consumer is killed", same, fault("kill", "consumer-shared-1"), 0},
		{"a broker that nobody named", "+ 6120 s2 consume p1-70 @50 attempts=2 target=127.0.0.1:4150", fault("kill", "broker-1"), 0},
	} {
		edits := append([]string{
			"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
			"- 9100 h phase end", "+ 13000 h phase end", test.again}, test.edits...)
		v := verdictOf(t, testConfig(), inCluster(t, edits...))
		if p := v.property(t, DeliveryGuarantee); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

// Message p1-70 is sent at 6100 ms and deferred until 6200 ms. It arrives early, at 6150
// ms, either from the steady leader broker-2 or from the new leader broker-3.
func TestDueTimesInACluster(t *testing.T) {
	const steady, takeover = "broker-2", "broker-3"
	jump := func(broker, from, to string) []string {
		return []string{"+ " + from + " h fault clock-jump " + broker + " effective 9", "+ " + to + " h fault clock-jump " + broker + " ended 9"}
	}
	for _, test := range []struct {
		name  string
		from  string
		edits []string
		total int64
	}{
		{"clocks are right", steady, nil, 1},
		{"clocks are right, another leads", takeover, nil, 1},
		{"its clock was wrong", steady, jump("broker-2", "6110", "6120"), 0},
		{"its clock was wrong until it was sent", steady, jump("broker-2", "6010", "6100"), 0},
		{"its clock was wrong before", steady, jump("broker-2", "6010", "6020"), 1},
		{"another clock was wrong", steady, jump("broker-3", "6110", "6120"), 1},
		{"another clock was wrong, and that one leads", takeover, jump("broker-3", "6110", "6120"), 0},
		{"a clock was wrong before the other took over", takeover, jump("broker-1", "5010", "5020"), 0},
		{"it took over only to deliver what was sent before", takeover, append(jump("broker-1", "5010", "5020"),
			"+ 6090 p1 attempt 71 defer=1", "+ 6091 p1 ack 71", "+ 6120 o1 consume p1-71 @51 target=broker-3", "+ 6120 s1 consume p1-71 @51 target=broker-3"), 0},
		{"it led before", takeover, append(jump("broker-1", "5010", "5020"),
			"+ 6090 p1 attempt 71 defer=1", "+ 6091 p1 ack 71", "+ 6095 o1 consume p1-71 @51 target=broker-3", "+ 6095 s1 consume p1-71 @51 target=broker-3"), 1},
	} {
		edits := append([]string{
			"+ 6100 p1 attempt 70 defer=100", "+ 6101 p1 ack 70",
			"+ 6150 o1 consume p1-70 @50 target=" + test.from, "+ 6250 s1 consume p1-70 @50",
		}, test.edits...)
		v := verdictOf(t, testConfig(), inCluster(t, edits...))
		if p := v.property(t, NotEarly); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

// Message p1-70 is requeued to broker-2 at 6104 ms with a 500 ms delay, and is redelivered
// early, at 6300 ms.
func TestDelayOfARequeueInACluster(t *testing.T) {
	const again = "+ 6300 s1 consume p1-70 @50 attempts=2"
	for _, test := range []struct {
		name  string
		again string
		edits []string
		total int64
	}{
		{"nothing else happens", again, nil, 1},
		{"another broker delivers it", again + " target=broker-3", nil, 0},
		{"a fault on a follower", again, []string{"+ 6110 h fault pause broker-1 effective 9", "+ 6111 h fault pause broker-1 ended 9"}, 1},
		{"a follower ends by itself", again, []string{"+ 6110 h exited broker-1"}, 1},
		{"a follower's clock was wrong", again, []string{"+ 6110 h fault clock-jump broker-1 effective 9", "+ 6111 h fault clock-jump broker-1 ended 9"}, 1},
		{"a fault on the broker that is over before", again, []string{"+ 6090 h fault pause broker-2 effective 9", "+ 6099 h fault pause broker-2 ended 9"}, 1},
		{"a fault on the broker", again, []string{"+ 6110 h fault pause broker-2 effective 9", "+ 6111 h fault pause broker-2 ended 9"}, 0},
		{"a fault of the network on a follower", again, []string{"+ 6110 h fault cut broker-1 effective 9", "+ 6111 h fault cut broker-1 ended 9"}, 1},
		{"the connection to the broker is lost", again, []string{"+ 6310 s1 disconnected target=broker-2"}, 0},
		{"a connection to a follower is lost", again, []string{"+ 6310 s1 disconnected target=broker-1"}, 1},
	} {
		edits := append([]string{
			"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
			"+ 6104 s1 requeue p1-70 @50 defer=500", test.again}, test.edits...)
		v := verdictOf(t, testConfig(), inCluster(t, edits...))
		if p := v.property(t, NotEarly); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

func TestBrokerNumbers(t *testing.T) {
	b := brokerNumbers{}
	if first, second, again := b.of("broker-3"), b.of("broker-1"), b.of("broker-3"); first != 1 || second != 2 || again != 1 {
		t.Errorf("numbers %d, %d and %d, want 1, 2 and 1", first, second, again)
	}
	for _, name := range []string{"", "127.0.0.1:4150", "consumer-shared-1", "broker-"} {
		if got := b.of(name); got != anyBroker {
			t.Errorf("%q has number %d", name, got)
		}
	}
}
