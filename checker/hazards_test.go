package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/hazards"
	"pestle/history"
	"pestle/internal/gap"
)

// hazardRun has one message that waits from 101 ms until a test delivers it.
const hazardRun = `
	0 h phase chaos
	0 o1 started 1
	1 o1 connected target=broker-1
	100 p1 attempt 1
	101 p1 ack 1
	30000 h phase drain
	30001 p1 attempt 99
	30002 p1 ack 99
	30002 p1 sentinel 99
	30003 o1 consume p1-99 @99 target=broker-1
	30100 h drained ordered
	30200 h phase verify
`

const (
	backlogDelivered = "19000 o1 connected target=broker-1; 20000 o1 consume p1-1 @1 target=broker-1;"
	deliveredAtOnce  = "102 o1 consume p1-1 @1 target=broker-1;"
	deliveredAgain   = "9000 o1 consume p1-1 @1 attempts=2 target=broker-1;"

	killOne   = "2000 h fault kill broker-1 effective 1; 3000 h fault kill broker-1 ended 1;"
	killRest  = "2000 h fault kill broker-2 effective 2; 3000 h fault kill broker-2 ended 2; 2000 h fault kill broker-3 effective 3; 3000 h fault kill broker-3 ended 3;"
	killLater = "4000 h fault kill broker-2 effective 2; 5000 h fault kill broker-2 ended 2; 6000 h fault kill broker-3 effective 3; 7000 h fault kill broker-3 ended 3;"
	diskFull  = "1000 h fault disk-full broker-1 effective 9; 1500 h fault disk-full broker-1 ended 9;"
	syncFails = "1000 h fault fsync-error broker-1 effective 9; 1500 h fault fsync-error broker-1 ended 9;"

	metMessages = "1200 h met-messages target=broker-1;"

	firstLeads    = "50 h leads broker-1 what=leader; 60 p1 connected target=broker-1;"
	secondLeads   = "3000 h leads broker-2 what=leader;"
	leaderCutOff  = "2000 h fault partition broker-1 effective 1 peer=broker-2; 2000 h fault partition broker-1 effective 1 peer=broker-3; 4000 h fault partition broker-1 ended 1;"
	allExit       = "2000 h exited broker-1; 2100 h restarted broker-1; 2200 h exited broker-2; 2300 h restarted broker-2; 2400 h exited broker-3; 2500 h restarted broker-3;"
	failoverLater = "5000 p1 attempt 2; 5001 p1 ack 2; 5002 o1 consume p1-2 @2; 6000 h fault kill broker-1 effective 7; 7000 h leads broker-2 what=leader; 8000 h fault kill broker-1 ended 7;"
	sendsMore     = "2500 p1 attempt 2; 2600 p1 fail 2; 2601 p1 gave-up 2;"

	deferred        = "1000 p1 attempt 2 defer=4000; 1001 p1 ack 2;"
	deferredArrives = "6000 o1 consume p1-2 @2 target=broker-1;"
	requeued        = "102 o1 consume p1-1 @1 target=broker-1; 103 o1 requeue p1-1 @1 defer=4000 target=broker-1;"

	held        = "102 o1 consume p1-1 @1 target=broker-1; 103 o1 forgot p1-1 @1 target=broker-1;"
	holderDies  = "200 h fault kill consumer-ordered-1 effective 5; 300 h fault kill consumer-ordered-1 ended 5;"
	holderStall = "200 h fault pause consumer-ordered-1 effective 5; 8000 h fault pause consumer-ordered-1 ended 5;"
)

func asPowerLoss(lines string) string { return strings.ReplaceAll(lines, "kill", "power-loss") }

func asStop(lines string) string { return strings.ReplaceAll(lines, "kill", "stop") }

func onOtherFiles(lines string) string {
	return strings.Replace(lines, "effective 9;", "effective 9 text=elsewhere;", 1)
}

func undoingDirectories(lines string) string {
	for _, ref := range []string{"1", "2", "3"} {
		lines = strings.ReplaceAll(lines, "effective "+ref+";", "effective "+ref+" text=undoes;")
	}
	return asPowerLoss(lines)
}

func hazardConfig(nodes int) Config {
	return Config{
		Streams: []Stream{{Topic: testTopic, Channel: "ordered", Consumers: []string{"consumer-ordered-1"}}}, Producers: []string{"producer-1"},
		MsgTimeout: 5e9, Recovery: 4e9, Required: []string{NoDataLoss}, Hazards: HazardScope{Nodes: nodes},
	}
}

func hazardVerdict(t *testing.T, cfg Config, lines string) Verdict {
	t.Helper()
	events := script(hazardRun + strings.ReplaceAll(lines, ";", "\n")).events(t)
	for i := range events {
		if events[i].What == history.NoteMetMessages {
			events[i].Ref = 9
		}
		switch events[i].Text {
		case "undoes":
			events[i].Text = history.UndoesDirectories
		case "keeps":
			events[i].Text = history.KeepsData
		case "elsewhere":
			events[i].Text = history.OnOtherFiles
		}
	}
	return verdictOf(t, cfg, events)
}

func testedHazards(v Verdict) string {
	var names []string
	for _, h := range v.Hazards {
		if h.Tested {
			names = append(names, h.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestOnlyARedeployOfAllBrokersOverABacklogCounts(t *testing.T) {
	asRedeploy := func(lines string) string { return strings.ReplaceAll(lines, "kill", "redeploy") }
	for _, c := range []struct {
		name  string
		nodes int
		lines string
		want  string
	}{
		{"the only broker", 1, asRedeploy(killOne) + backlogDelivered, "graceful-stop redeploy"},
		{"one that loses the backlog", 1, asRedeploy(killOne), "graceful-stop redeploy"},
		{"no backlog", 1, asRedeploy(killOne) + deliveredAtOnce, ""},
		{"all at once", 3, asRedeploy(killOne+killRest) + backlogDelivered, "graceful-stop redeploy"},
		{"one at a time", 3, asRedeploy(killOne+killLater) + backlogDelivered, "graceful-stop"},
		{"one, while the others only stop", 3, asRedeploy(killOne) + asStop(killRest) + backlogDelivered, "graceful-stop"},
	} {
		cfg := hazardConfig(c.nodes)
		cfg.Hazards.Project = true
		if got := testedHazards(hazardVerdict(t, cfg, c.lines)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	isRedeploy := func(h Hazard) bool { return h.Name == "redeploy" }
	if v := hazardVerdict(t, hazardConfig(1), killOne+backlogDelivered); slices.ContainsFunc(v.Hazards, isRedeploy) {
		t.Error("the hazard applies without a project")
	}
}

func TestHazardsFollowFromTheHistory(t *testing.T) {
	for _, c := range []struct {
		name  string
		nodes int
		lines string
		want  string
	}{
		{"a kill over a backlog", 1, killOne + backlogDelivered, "node-crash"},
		{"a kill after the delivery", 1, killOne + deliveredAtOnce, ""},
		{"a message that was acked after the kill", 1, killOne + deliveredAtOnce + "1999 p1 attempt 2; 3500 p1 ack 2; 9000 o1 consume p1-2 @2", ""},
		{"a message that waited in a paused consumer", 1, killOne + holderStall + "8001 o1 consume p1-1 @1 target=broker-1", ""},
		{"a delivery before the restart", 1, killOne + "2050 o1 connected target=broker-1; 2060 o1 consume p1-1 @1 target=broker-1", ""},
		{"a restart that is recorded late", 1, killOne + "2980 o1 connected target=broker-1; 2990 o1 consume p1-1 @1 target=broker-1", "node-crash"},
		{"a client that reconnects in silence", 1, killOne + "5000 o1 consume p1-1 @1 target=broker-1", "node-crash"},
		{"a message that is read back", 1, killOne + deliveredAtOnce + "30300 h kept p1-1 @1; 30301 h kept p1-99 @99; 30302 h read-back", "node-crash"},
		{"a kill that loses the backlog", 1, killOne, "node-crash"},

		{"a graceful stop over a backlog", 1, asStop(killOne) + backlogDelivered, "graceful-stop"},
		{"a graceful stop after the delivery", 1, asStop(killOne) + deliveredAtOnce, ""},
		{"a delivery during a graceful stop", 1, asStop(killOne) + "2050 o1 consume p1-1 @1 target=broker-1", ""},
		{"a graceful stop that loses the backlog", 1, asStop(killOne), "graceful-stop"},
		{"a graceful stop of all nodes", 3, asStop(killOne+killRest) + backlogDelivered, "graceful-stop"},

		{"a kill while a message is deferred", 1, deliveredAtOnce + killOne + deferred + deferredArrives, "node-crash delayed-messages"},
		{"a kill that loses a deferred message", 1, deliveredAtOnce + killOne + deferred, "node-crash delayed-messages"},
		{"a kill after a deferral has ended", 1, deliveredAtOnce + killOne + strings.Replace(deferred, "4000", "500", 1) + deferredArrives, "node-crash"},
		{"a kill before a deferred message is acked", 1, deliveredAtOnce + killOne + strings.Replace(deferred, "1001", "3500", 1) + deferredArrives, ""},
		{"a graceful stop while a message is deferred", 1, deliveredAtOnce + asStop(killOne) + deferred + deferredArrives, "graceful-stop"},
		{"a kill during the delay of a requeue", 1, requeued + killOne + deliveredAgain, "node-crash delayed-messages"},
		{"a kill that loses a requeued message", 1, requeued + killOne, "node-crash delayed-messages"},
		{"a kill after a requeue without a delay", 1, strings.Replace(requeued, "defer=4000", "", 1) + killOne + deliveredAgain, "node-crash"},
		{"a kill that may precede the requeue", 1, strings.Replace(requeued, "103", "1999", 1) + killOne + deliveredAgain, "node-crash"},

		{"all nodes at once", 3, killOne + killRest + backlogDelivered, "node-crash cluster-crash"},
		{"all nodes in turn", 3, killOne + killLater + backlogDelivered, "node-crash"},
		{"a power loss of one node", 3, asPowerLoss(killOne) + backlogDelivered, "node-crash power-loss"},
		{"a power loss beside two kills", 3, asPowerLoss(killOne) + killRest + backlogDelivered, "node-crash cluster-crash power-loss"},
		{"a power loss of all nodes", 3, asPowerLoss(killOne+killRest) + backlogDelivered, "node-crash cluster-crash power-loss cluster-power-loss"},
		{"a power loss long after the ack", 1, "9000 h fault power-loss broker-1 effective 1; 9500 h fault power-loss broker-1 ended 1;" + backlogDelivered, "node-crash"},
		{"a power loss with a model", 1, undoingDirectories(killOne) + backlogDelivered, "node-crash power-loss directory-loss"},
		{"a model on one of three nodes", 3, undoingDirectories(killOne) + backlogDelivered, "node-crash power-loss"},

		{"a failed write and a kill", 1, diskFull + killOne + backlogDelivered, "node-crash write-error"},
		{"a failed write to a log", 1, onOtherFiles(diskFull) + killOne + backlogDelivered, "node-crash"},
		{"a failed write to a log, and then to a journal", 1, onOtherFiles(diskFull) + metMessages + killOne + backlogDelivered, "node-crash write-error"},
		{"a failed sync of a log", 1, onOtherFiles(syncFails) + asPowerLoss(killOne) + backlogDelivered, "node-crash power-loss"},
		{"a failed sync of a log, and then of a journal", 1, onOtherFiles(syncFails) + metMessages + asPowerLoss(killOne) + backlogDelivered, "node-crash power-loss sync-error"},
		{"an exit after a failed write to a log", 1, onOtherFiles(diskFull) + "1100 h exited broker-1; 1600 h restarted broker-1; 1700 h ready broker-1;" + backlogDelivered, ""},
		{"a failed write and an exit", 1, diskFull + "1100 h exited broker-1; 1600 h restarted broker-1; 1700 h ready broker-1;" + backlogDelivered, "write-error"},
		{"a failed write alone", 1, diskFull + backlogDelivered, ""},
		{"a backlog that began after the failed write", 1, diskFull + killOne + deliveredAtOnce + "1700 p1 attempt 2; 1701 p1 ack 2; 9000 o1 consume p1-2 @2", "node-crash"},
		{"a failed sync and a power loss", 1, syncFails + asPowerLoss(killOne) + backlogDelivered, "node-crash power-loss sync-error"},
		{"a failed sync and a kill", 1, syncFails + killOne + backlogDelivered, "node-crash"},
		{"a failed sync that loses nothing", 1, strings.Replace(syncFails, "effective 9", "effective 9 text=keeps", 1) + asPowerLoss(killOne) + backlogDelivered, "node-crash power-loss"},

		{"the leader is cut off and replaced", 3, firstLeads + leaderCutOff + sendsMore + secondLeads + deliveredAtOnce, "partition leader-change"},
		{"the leader is cut off briefly", 3, firstLeads + leaderCutOff + sendsMore + deliveredAtOnce, ""},
		{"the leader is cut off beyond the bound", 3, firstLeads + strings.Replace(leaderCutOff, "4000", "7000", 1) + sendsMore + deliveredAtOnce, "partition"},
		{"no producer reaches the leader", 3, strings.Replace(firstLeads, "target=broker-1", "target=broker-2", 1) + leaderCutOff + sendsMore + secondLeads + deliveredAtOnce, "leader-change"},
		{"a follower is cut off", 3, strings.Replace(firstLeads, "leads broker-1", "leads broker-2", 1) + strings.Replace(leaderCutOff, "4000", "7000", 1) + sendsMore + deliveredAtOnce, ""},
		{"the leader keeps a majority", 5, firstLeads + leaderCutOff + sendsMore + secondLeads + deliveredAtOnce, "leader-change"},
		{"the leader is killed and replaced", 3, firstLeads + killOne + secondLeads + deliveredAtOnce, "leader-change"},
		{"another one leads after all were restarted", 3, firstLeads + killOne + killRest + secondLeads + deliveredAtOnce, ""},
		{"another one leads after all have exited", 3, firstLeads + allExit + secondLeads + deliveredAtOnce, ""},
		{"the leader outlasts a restart of all, and is replaced later", 3, firstLeads + killOne + killRest + deliveredAtOnce + failoverLater, "leader-change"},
		{"a node stays down without sends", 3, strings.Replace(killOne, "3000", "7000", 1) + deliveredAtOnce, ""},

		{"a consumer dies holding a message", 1, held + holderDies + deliveredAgain, "redelivery"},
		{"a restart releases its message", 1, held + holderDies + killOne + deliveredAgain, "node-crash"},
		{"a consumer dies after its finish", 1, deliveredAtOnce + holderDies + deliveredAgain, ""},
		{"a lease expires", 1, held + deliveredAgain, "lease-expiry"},
		{"a stall may have closed the connection", 1, held + holderStall + deliveredAgain, ""},
		{"a lease that never expires", 1, held, "lease-expiry"},
	} {
		if got := testedHazards(hazardVerdict(t, hazardConfig(c.nodes), c.lines)); got != c.want {
			t.Errorf("%s: tested %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAClientProgramReachesOnlyTheBrokersThatItIsSeenConnectedTo(t *testing.T) {
	const isolation = "50 h leads broker-1 what=leader;" + leaderCutOff + sendsMore + secondLeads + deliveredAtOnce
	for _, c := range []struct {
		program     bool
		lines, want string
	}{
		{false, "", "partition leader-change"},
		{true, "", "leader-change"},
		{true, "60 p1 connected target=broker-2", "leader-change"},
		{true, "60 p1 connected target=broker-1", "partition leader-change"},
	} {
		cfg := hazardConfig(3)
		cfg.Hazards.ClientProgram = c.program
		if got := testedHazards(hazardVerdict(t, cfg, isolation+c.lines)); got != c.want {
			t.Errorf("%+v: tested %q", c, got)
		}
	}
}

func TestARedeliveryOnASharedChannelMustReachAnotherConsumer(t *testing.T) {
	cfg := hazardConfig(1)
	cfg.Streams[0].Consumers = append(cfg.Streams[0].Consumers, sources["o2"])
	takenOver := strings.Replace(deliveredAgain, "o1", "o2", 1)
	for redelivery, want := range map[string]string{
		deliveredAgain:                   "",
		takenOver:                        "redelivery",
		"8000 o1 started 2;" + takenOver: "",
		"8000 o1 connected target=broker-1;" + takenOver: "",
		"9500 o1 started 2;" + takenOver:                 "redelivery",
	} {
		if got := testedHazards(hazardVerdict(t, cfg, held+holderDies+redelivery)); got != want {
			t.Errorf("%s tested %q, want %q", redelivery, got, want)
		}
	}
}

func TestACrashOfAnIndependentBrokerMeetsOnlyItsMessages(t *testing.T) {
	cfg := hazardConfig(3)
	cfg.Hazards.Independent = true
	if got := testedHazards(hazardVerdict(t, cfg, killLater+backlogDelivered)); got != "" {
		t.Errorf("kills of the other brokers tested %q", got)
	}
	if got := testedHazards(hazardVerdict(t, cfg, killOne+backlogDelivered)); got != "node-crash" {
		t.Errorf("a kill of the message's broker tested %q", got)
	}
}

func TestARunThatCouldMissALossTestsNoHazard(t *testing.T) {
	cfg := hazardConfig(1)
	cfg.Streams = append(cfg.Streams, Stream{Topic: testTopic, Channel: "unread"})
	events := script(hazardRun + strings.ReplaceAll(killOne+backlogDelivered, ";", "\n")).events(t)
	beforeTheEnd := slices.IndexFunc(events, func(e history.Event) bool { return e.What == history.PhaseVerify })
	if got := testedHazards(verdictOf(t, cfg, events[:beforeTheEnd])); got != "" {
		t.Errorf("tested %q, although a channel was not drained", got)
	}
}

func TestOneNodeHasNoHazardsOfACluster(t *testing.T) {
	for _, h := range hazardVerdict(t, hazardConfig(1), deliveredAtOnce).Hazards {
		if hazards.Find(h.Name).Needs.SeveralBrokers() {
			t.Errorf("one node lists %s", h.Name)
		}
	}
}

func TestAMemoryLimitIsListedIfTheSetupHasOneAndTestedIfABacklogReachedIt(t *testing.T) {
	const limited, full = "50 h memory-limited target=broker-1 text=X;", "2000 h memory-full target=broker-1;"
	for lines, want := range map[string][]Hazard{
		backlogDelivered:                  nil,
		limited + backlogDelivered:        {{Name: "memory-limit", Why: "no backlog reached X"}},
		limited + full + deliveredAtOnce:  {{Name: "memory-limit", Why: "no backlog reached X"}},
		limited + full + backlogDelivered: {{Name: "memory-limit", Tested: true, Count: 1}},
	} {
		got := slices.DeleteFunc(hazardVerdict(t, hazardConfig(1), lines).Hazards, func(h Hazard) bool { return h.Name != "memory-limit" })
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %+v, want %+v", lines, got, want)
		}
	}
}

func TestALongOutageHasItsTimeWithoutAnAck(t *testing.T) {
	lines := strings.Replace(killOne, "3000", "9000", 1) + deliveredAtOnce + "2500 p1 attempt 2; 8500 p1 ack 2; 8600 o1 consume p1-2 @2 target=broker-2"
	hazards := hazardVerdict(t, hazardConfig(3), lines).Hazards
	outage := hazards[slices.IndexFunc(hazards, func(h Hazard) bool { return h.Name == "long-outage" })]
	if outage.Unserved != 6e9 {
		t.Errorf("unserved for %d ns, want 6 s", outage.Unserved)
	}
}

func TestAPlannedCrashNeedsABacklog(t *testing.T) {
	required := func(kinds ...string) func(*Config) {
		return func(c *Config) { c.FaultKinds, c.BrokerFaultKinds, c.PlansCrash = kinds, kinds, true }
	}
	foreign := func(c *Config) { c.HiddenFaults, c.ForeignFaults = true, true }
	const (
		sighted      = "200 h tick what=instance target=a:1 text=first;"
		sameInstance = "10000 h tick what=instance target=a:1 text=first;"
		newInstance  = "10000 h tick what=instance target=a:1 text=second;"
	)
	for _, c := range []struct {
		name  string
		plan  func(*Config)
		lines string
		want  gap.Cause // "" for a pass
	}{
		{"a kill over a backlog", required("kill"), killOne + backlogDelivered, ""},
		{"a kill without one", required("kill"), killOne + deliveredAtOnce, gap.NoBacklog},
		{"a consumer's kill in its place", required("kill"), holderDies + backlogDelivered, gap.NoEffect},
		{"a kill does not stand in for a power loss", required("kill", "power-loss"),
			killOne + "5000 o1 consume p1-1 @1; 6000 h fault power-loss broker-1 effective 2; 7000 h fault power-loss broker-1 ended 2", gap.NoBacklog},
		{"a power loss stands in for a kill", required("kill", "power-loss"),
			asPowerLoss(killOne) + "5000 o1 consume p1-1 @1; 6000 h fault kill broker-1 effective 2; 7000 h fault kill broker-1 ended 2", ""},
		{"no crash was planned", func(*Config) {}, holderDies + deliveredAtOnce, ""},
		{"foreign faults and a restart over a backlog", foreign, sighted + newInstance + backlogDelivered, ""},
		{"foreign faults and no restart", foreign, sighted + sameInstance + backlogDelivered, gap.NoBacklog},
		{"foreign faults and a restart without a backlog", foreign, sighted + newInstance + "5000 o1 consume p1-1 @1", gap.NoBacklog},
	} {
		cfg := hazardConfig(1)
		c.plan(&cfg)
		v := hazardVerdict(t, cfg, c.lines)
		switch {
		case c.want == "" && v.Status != Pass:
			t.Errorf("%s: %s, want a pass: %s", c.name, v.Status, v.Reason)
		case c.want != "" && (v.Status != Inconclusive || len(gap.Of(v.Gaps, c.want)) == 0):
			t.Errorf("%s: %s with the gaps %v, want inconclusive by %s", c.name, v.Status, v.Gaps, c.want)
		}
	}
}

func TestAddHazards(t *testing.T) {
	a := []Hazard{{Name: "power-loss", Limit: "no disk"}, {Name: "redelivery", Tested: true, Count: 2}, {Name: "replica-read", Limit: "no way"}}
	b := []Hazard{{Name: "node-crash"}, {Name: "power-loss"}, {Name: "redelivery", Tested: true, Count: 1}, {Name: "replica-read", Limit: "no way"}}
	want := []Hazard{{Name: "node-crash"}, {Name: "power-loss"}, {Name: "redelivery", Tested: true, Count: 3}, {Name: "replica-read", Limit: "no way"}}
	if got := AddHazards(a, b); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestGeneratedHazardsPage checks docs/reference/checks.md against the catalog; -update rewrites it.
func TestGeneratedHazardsPage(t *testing.T) {
	page := "\n| hazard | it is tested if | it finds |\n|---|---|---|\n"
	for _, h := range hazards.All() {
		name := "`" + h.Name + "`"
		if h.Needs.SeveralBrokers() {
			name += " (clusters)"
		}
		page += "| " + name + " | " + sentence(t, h.Means) + " | " + sentence(t, h.Finds) + " |\n"
	}
	checkGeneratedPage(t, "../docs/reference/checks.md", page)
}
