package checker

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// TestScopeAgreesWithAPlainModel compares the queries of a scope with a list of marked instants.
func TestScopeAgreesWithAPlainModel(t *testing.T) {
	const end = 400
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var wide, own scope
		own.within = &wide
		var touched, covered [2 * end]bool // the instant t, and the time from t to t+1
		for now := int64(20); now < end-40; now += rng.Int64N(30) {
			from, until := now-rng.Int64N(15), now+rng.Int64N(5)
			own.grant([]excuseCause{cpuStarved, machineStall}[rng.IntN(2)], from, until)
			own.open(cpuStarved, now).withdraw()
			for at := from; at <= until; at++ {
				touched[at], covered[at] = true, covered[at] || at < until
			}
		}
		r := run{now: end}
		for range 50 {
			from, length := 1+rng.Int64N(end/2), 1+rng.Int64N(20)
			want, due := false, from
			for at := from; at <= from+length; at++ {
				want = want || touched[at]
			}
			for left := length; left > 0; due++ {
				if !covered[due] {
					left--
				}
			}
			if got := wide.during(from, from+length, slowMachine) != 0; got != want || wide.since(0, gone) != 0 {
				t.Fatalf("seed %d: during(%d, %d) = %t", seed, from, from+length, got)
			}
			if got, _ := r.unexcusedUntil(from, length, slowMachine, &own); got != due {
				t.Fatalf("seed %d: %d after %d is %d, want %d", seed, length, from, got, due)
			}
		}
	}
}

func TestATimelineHasBoundedMemoryAndForgetsNoExcuse(t *testing.T) {
	var s scope
	for at := int64(0); at < 10*keptPeriods; at++ {
		s.grant(election, 10*at, 10*at+1)
	}
	last := int64(100*keptPeriods - 10)
	if n := len(s.timeline(election).periods); n > keptPeriods || s.during(50, 50, election) == 0 || s.during(last-5, last-1, election) != 0 {
		t.Errorf("%d periods are kept, or an answer is wrong", n)
	}
}

// The codes are released, and their order ties them to the constants.
func TestExcuseCodes(t *testing.T) {
	list := Excuses()
	if len(list) != excuseCauses {
		t.Fatalf("%d descriptions for %d causes", len(list), excuseCauses)
	}
	for cause, code := range map[excuseCause]string{
		killed:          "process-killed",
		stopped:         "process-stopped",
		processStalled:  "process-stalled",
		networkDown:     "network-fault",
		tcpBackoff:      "tcp-backoff",
		connectionReset: "connection-reset",
		diskError:       "disk-error",
		slowDisk:        "disk-slow",
		dataDamaged:     "data-damaged",
		clockJump:       "clock-jump",
		clockDrift:      "clock-drift",
		disruptiveCall:  "disruptive-call",
		channelPaused:   "channel-paused",
		channelEmptied:  "channel-emptied",
		connectionLost:  "connection-lost",
		machineStall:    "machine-stalled",
		notReading:      "consumer-not-reading",
		resting:         "consumer-resting",
		damagedBroker:   "damaged-broker",
		election:        "leader-change",
		procedure:       "operator-procedure",
		adminOperation:  "admin-operation",
		discarded:       "messages-discarded",
		reassignment:    "partition-reassigned",
		invalidPublish:  "invalid-publish",
		lateCreate:      "unanswered-create",
		lateDelete:      "unanswered-delete",
		latePublish:     "unanswered-publish",
		cpuStarved:      "cpu-starvation",
		knownStall:      "known-stall",
		slowStart:       "slow-start",
		slowCluster:     "cluster-slow",
		messageTimeout:  "message-timeout",
		staleDelivery:   "stale-delivery",
		backlog:         "backlog",
		busyConsumers:   "consumers-busy",
		retentionLimit:  "retention",
		windowEnded:     "window-ended",
		copyCompacted:   "copy-compacted",
		keyForgotten:    "key-forgotten",
		forwardedAgain:  "forwarded-again",
	} {
		if got := list[cause.first()].Code; got != code {
			t.Errorf("the cause %s has the code %s", code, got)
		}
	}
}

func TestAVerdictCountsExcusesByCause(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.events(t))
	if o := v.property(t, DeliveryGuarantee).Obligations; o.Checked < 30 || o.Excused["process-killed"] != 1 || o.TotalExcused() != 1 {
		t.Errorf("one redelivery followed a kill, but the obligations are %s", o)
	}
	if p := v.property(t, ProducerProgress); p.Obligations.String() != "2 checked" || p.Bounds.String() != "recovery 1 s" {
		t.Errorf("got %s with the bounds %s", p.Obligations, p.Bounds)
	}
}

func TestAMostlyExcusedPropertyIsInconclusive(t *testing.T) {
	for early, want := range map[int]Status{2: Pass, 3: Inconclusive} { // The clean history has two deliveries on time.
		edits := []string{"+ 6100 h fault clock-jump broker-1 effective 9", "+ 6900 h fault clock-jump broker-1 ended 9"}
		for n := range early {
			at, id := 6200+10*n, 70+n
			edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d defer=500", at, id), fmt.Sprintf("+ %d p1 ack %d", at+1, id), fmt.Sprintf("+ %d o1 consume p1-%d @%d", at+2, id, id))
		}
		p := verdictOf(t, testConfig(), clean.edit(t, edits...).events(t)).property(t, NotEarly)
		if p.Status != want || want == Inconclusive && !strings.Contains(p.Reason, "2 checked, 3 excused (clock-jump 3)") {
			t.Errorf("%d early deliveries: %s (%s)", early, p.Status, p.Reason)
		}
	}
}

// The first start takes 12 s and the recovery bound is 4 s. The producer sends every 500 ms in
// a quiet window that begins when broker-1 is restarted.
func TestASlowFirstStartExplainsOnlyASlowRecovery(t *testing.T) {
	for name, c := range map[string]struct {
		ready, downFrom, downTo, length int // in s since the start of the window
		want                            Status
	}{
		"the restart is as slow as the first start": {12, 0, 13, 25, Pass},
		"it recovers within a short window":         {5, 0, 5, 10, Pass},
		"it freezes after a quick restart":          {0, 3, 20, 20, Fail},
		"it never serves after a quick restart":     {0, 0, 20, 20, Fail},
		"it never becomes ready":                    {99, 0, 40, 40, Fail},
		"the window ends before its bound":          {99, 0, 20, 20, Inconclusive},
		"it freezes, and the window is too short":   {0, 1, 6, 6, Inconclusive},
	} {
		const start = 20_000
		edits := []string{"+ 12000 h phase warm-up", "+ 19000 h fault kill broker-1 effective 1", "+ 19998 h restarted broker-1", "+ 19999 h fault kill broker-1 ended 1",
			"+ 20000 h phase quiet", fmt.Sprintf("+ %d h phase quiet-end", start+1000*c.length)}
		if c.ready < c.length {
			edits = append(edits, fmt.Sprintf("+ %d h ready broker-1", start+1+1000*c.ready))
		}
		for ms := 10; ms < 1000*c.length; ms += 500 {
			edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d", start+ms, ms))
			if ms < 1000*c.downFrom || ms > 1000*c.downTo {
				edits = append(edits, fmt.Sprintf("+ %d p1 ack %d", start+ms+1, ms))
			} else {
				edits = append(edits, fmt.Sprintf("+ %d p1 unknown %d", start+ms+400, ms), fmt.Sprintf("+ %d p1 gave-up %d", start+ms+401, ms))
			}
		}
		cfg := testConfig()
		cfg.Exact, cfg.Recovery, cfg.Producers = false, 4e9, cfg.Producers[:1]
		if p := verdictOf(t, cfg, script("0 h phase boot").edit(t, edits...).events(t)).property(t, ProducerProgress); p.Status != c.want {
			t.Errorf("%s: want %s, got %s (%s) with %s", name, c.want, p.Status, p.Reason, p.Obligations)
		}
	}
}

func TestADrainNeedsNoCountIfEveryAckedMessageWasFinished(t *testing.T) {
	uncounted := clean.edit(t, "- 8500 h drained ordered", "- 8501 h drained shared", "+ 8900 h backlog ordered text=unknown", "+ 8901 h backlog shared text=unknown")
	if v := verdictOf(t, testConfig(), uncounted.events(t)); v.Status != Pass || v.property(t, Drain).Status != Pass {
		t.Error(explain(v))
	}
	if v := verdictOf(t, testConfig(), uncounted.edit(t, "- 1006 s1 consume p1-4 @6").events(t)); v.property(t, Drain).Total != 1 || v.property(t, NoDataLoss).Status != Inconclusive {
		t.Errorf("a message is missing: %s", explain(v))
	}
}

func TestNoDataLossNeedsAFault(t *testing.T) {
	var edits []string
	for _, line := range clean.lines(t) {
		if strings.Contains(line, " fault ") {
			edits = append(edits, "- "+line)
		}
	}
	cfg := testConfig()
	cfg.FaultKinds = nil
	if p := verdictOf(t, cfg, clean.edit(t, edits...).events(t)).property(t, NoDataLoss); p.Status != Inconclusive || !strings.Contains(p.Reason, "no fault took effect") {
		t.Errorf("got %s (%s)", p.Status, p.Reason)
	}
}

func TestAnAbortedReadIsReportedAsSuch(t *testing.T) {
	v := verdictOf(t, testConfig(), script(`
		0    h  phase boot
		100  p1 attempt 1
		150  p1 fail 1 what=aborted
		500  h  fault kill broker-2 effective 1
		600  h  fault kill broker-2 ended 1
		2000 o1 consume p1-1 @3/17 target=broker-1`).events(t)).property(t, DeliveryGuarantee).Violations[0]
	for _, want := range []string{"transaction was aborted", "uncommitted", "position 3/17", "broker-1 delivered it", "kill hit broker-2 400 ms after the send"} {
		if !v.AbortedRead() || !strings.Contains(v.Detail, want) {
			t.Errorf("%q lacks %q", v.Detail, want)
		}
	}
}

// A target that may reorder messages at a leader change has been tested if it did not.
func TestOrderThatSurvivesStepDownsIsEvidence(t *testing.T) {
	var edits []string
	for n := 1; n <= 5; n++ {
		at := 1000 * n
		edits = append(edits, fmt.Sprintf("+ %d h fault pause broker-1 effective %d", at, n), fmt.Sprintf("+ %d h fault pause broker-1 ended %d", at+10, n),
			fmt.Sprintf("+ %d p1 attempt %d", at+20, n), fmt.Sprintf("+ %d p1 ack %d", at+21, n), fmt.Sprintf("+ %d o1 consume p1-%d @%d", at+22, n, n))
	}
	cfg := testConfig()
	cfg.Order = OrderUndisturbed
	if p := verdictOf(t, cfg, script("0 h phase boot").edit(t, edits...).events(t)).property(t, MessageOrdering); p.Status != Pass || p.Obligations.Checked != 5 {
		t.Errorf("got %s (%s) with %s", p.Status, p.Reason, p.Obligations)
	}
}

// The topic keeps messages for a minute, and the run lasts longer.
func TestRetentionExcusesOnlyWhatWasStillThereWhenItExpired(t *testing.T) {
	const requeued script = `
		0      h  phase boot
		1      h  retention defer=60000
		10     o1 connected
		100    p1 attempt 1
		101    p1 ack 1
		102    o1 consume p1-1 @1
		103    o1 requeue p1-1 @1
		100000 h  phase drain
		100100 h  drained ordered
		101000 h  phase verify`
	fault := func(kind, target string, from, to int) []string {
		return []string{fmt.Sprintf("+ %d h fault %s %s effective 1", from, kind, target), fmt.Sprintf("+ %d h fault %s %s ended 1", to, kind, target)}
	}
	for name, c := range map[string]struct {
		edits []string
		lost  int64
	}{
		"the consumer is idle":             {nil, 1},
		"a short drift cannot age it":      {fault("clock-drift", "broker-1", 50000, 50100), 1},
		"a later jump cannot have aged it": {fault("clock-jump", "broker-1", 50000, 50100), 1},
		"a jump may have aged it":          {fault("clock-jump", "broker-1", 104, 200), 0},
		"the consumer is paused":           {fault("pause", "consumer-ordered-1", 104, 70000), 0},
		"it is not due before it expires":  {[]string{"- 103 o1 requeue p1-1 @1", "+ 103 o1 requeue p1-1 @1 defer=59000"}, 0},
	} {
		cfg := testConfig()
		cfg.Streams = cfg.Streams[:1]
		if p := verdictOf(t, cfg, requeued.edit(t, c.edits...).events(t)).property(t, NoDataLoss); p.Total != c.lost {
			t.Errorf("%s: %d messages are lost, want %d", name, p.Total, c.lost)
		}
	}
}

// Damaged data excuses an exit until the broker has shown that it is sound.
func TestTheExcuseOfDamagedDataEnds(t *testing.T) {
	const damaged script = `
		0      h  phase boot
		100    h  fault bit-rot broker-1 effective 1
		200    h  fault bit-rot broker-1 ended 1
		100000 p1 attempt 1
		100001 p1 ack 1
		110000 h  exited broker-1`
	for server, want := range map[string]int64{"broker-1": 1, "broker-2": 0} {
		if p := verdictOf(t, testConfig(), damaged.edit(t, "+ 100002 o1 consume p1-1 @1 target="+server).events(t)).property(t, ComesBack); p.Total != want {
			t.Errorf("%s delivered: %d violations, want %d", server, p.Total, want)
		}
	}
}
