package target

import (
	"slices"
	"strings"
	"testing"
)

func owned(kind string, settings map[string]string) Target {
	return Target{Kind: kind, Nodes: 3, Running: make([]Node, 3), Settings: settings}.Complete()
}

// properties parses words of the form NAME=VALUE.
func properties(origin Origin, words string) (list Properties) {
	for _, word := range strings.Fields(words) {
		name, value, _ := strings.Cut(word, "=")
		list = append(list, Property{Name: name, Value: value, Origin: origin})
	}
	return list
}

func topic(name, words string) TopicKind {
	return TopicKind{Topics: []string{name}, Properties: properties(FromTopic, words)}
}

func TestEachPropertyComesFromTheFirstOriginThatHasIt(t *testing.T) {
	x := owned("kafka", nil)
	wanted := slices.Concat(properties(FromPestle, "a=p b=p c=p d=p"), properties(FromScenario, "a=s"))
	twin := x.ChooseTwin(Observed{Topics: []TopicKind{topic("orders", "a=t b=t")}, Default: properties(FromBroker, "a=b b=b c=b")}, wanted[4:], 1)
	x.Twin = &twin
	if got := x.ByPrecedence(wanted).String(); got != "a=s, b=t, c=b, d=p" {
		t.Errorf("got %s", got)
	}
}

func TestConsecutiveSeedsTakeTheKindsInTurnAndNameTheOthers(t *testing.T) {
	stream := topic("log", "x-queue-type=stream")
	stream.Why = "it is a stream"
	seen := Observed{Topics: []TopicKind{
		topic("b", "x-queue-type=quorum"), topic("z", "x-queue-type=classic durable=false"), stream, topic("a", "x-queue-type=quorum"), topic("c", "x-queue-type=classic"),
	}}
	var tested []string
	for seed := range uint64(5) {
		twin := owned("rabbitmq", nil).ChooseTwin(seen, nil, seed)
		tested = append(tested, strings.Join(twin.Topics, "+"))
		if len(twin.Untested) != 3 || slices.ContainsFunc(twin.Untested, func(k TopicKind) bool { return k.Topics[0] == twin.Topics[0] }) {
			t.Errorf("seed %d tests %v, and not %v", seed, twin.Topics, twin.Untested)
		}
	}
	if got := strings.Join(tested, " "); got != "a+b z c a+b z" {
		t.Errorf("the seeds from 0 on test %s", got)
	}
}

func TestAScenarioRulesOutTheKindsThatItContradicts(t *testing.T) {
	seen := Observed{Topics: []TopicKind{topic("a", "x-queue-type=classic"), topic("b", "x-queue-type=quorum")}}
	x := owned("rabbitmq", map[string]string{"queues": "quorum"})
	for seed := range uint64(2) {
		twin := x.ChooseTwin(seen, Properties{x.BySetting("queues", "x-queue-type", "quorum")}, seed)
		if twin.Topics[0] != "b" || twin.Untested[0].Why != "the scenario sets target.settings.queues" {
			t.Errorf("seed %d: %+v", seed, twin)
		}
	}
}

func TestBrokersWithoutTopicsOrDefaultsWereNotSeen(t *testing.T) {
	if twin := owned("nats", nil).ChooseTwin(Observed{}, nil, 1); twin.Unseen == "" || twin.Properties != nil {
		t.Errorf("got %+v", twin)
	}
}

func TestATwinGetsTheNearestValueThatThePlanCanUse(t *testing.T) {
	twoChannels := func(x Target) string {
		r, _ := x.OneChannel()
		return r.Why
	}
	for _, c := range []struct{ kind, has, gets, uncopied string }{
		{"nats", "retention=workqueue", "retention=interest", "retention=workqueue"},
		{"nats", "retention=interest storage=memory", "retention=interest, storage=memory", ""},
		{"kafka", "partitions=500", "partitions=64", "partitions=500"},
	} {
		twin := owned(c.kind, nil).FitTwin(Twin{TopicKind: topic("a", c.has)}, twoChannels)
		if twin.Properties.String() != c.gets || twin.Uncopied.String() != c.uncopied {
			t.Errorf("%s: got %s without %s", c.has, twin.Properties, twin.Uncopied)
		}
	}
}

func TestOnlyAnOwnersBrokersLeaveSettingsToTheTwin(t *testing.T) {
	twin := &Twin{TopicKind: topic("a", "x-queue-type=classic")}
	for want, x := range map[string]Target{
		"classic": owned("rabbitmq", nil), "mirrored": owned("rabbitmq", map[string]string{"queues": "mirrored"}), "quorum": Target{Kind: "rabbitmq"}.Complete(),
	} {
		x.Twin = twin
		if key, why := x.checkSettings(rabbitmq()); key != "" || x.Setting("queues") != want || x.Settled().Settings["queues"] != want {
			t.Errorf("want %s, got %s %s %s", want, x.Setting("queues"), key, why)
		}
	}
}

func TestDangersNameWhatLosesMessages(t *testing.T) {
	for _, c := range []struct{ kind, has, want string }{
		{"kafka", "replication.factor=1 min.insync.replicas=1 flush.messages=9", "replication.factor flush.messages"},
		{"kafka", "replication.factor=3 min.insync.replicas=1 unclean.leader.election.enable=true", "min.insync.replicas unclean.leader.election.enable"},
		{"kafka", "replication.factor=1 flush.messages=1", ""},
		{"kafka", "replication.factor=1 flush.messages=9 flush.ms=0", "replication.factor flush.messages"},
		{"nats", "storage=memory sync_interval=2m0s", "storage sync_interval"},
		{"nats", "storage=file sync_interval=", ""},
		{"rabbitmq", "x-queue-type=classic ha-mode=all", "ha-mode"},
		{"rabbitmq", "x-queue-type=quorum durable=true", ""},
		{"redis", "appendonly=yes appendfsync=everysec maxmemory=0 maxmemory-policy=allkeys-lru", "appendfsync"},
		{"redis", "appendonly=no appendfsync=everysec maxmemory=9 maxmemory-policy=allkeys-lru", "maxmemory-policy appendonly"},
	} {
		var names []string
		for _, d := range owned(c.kind, nil).Dangers(properties(FromBroker, c.has)) {
			names = append(names, d.Name)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: got %q", c.has, got)
		}
	}
}

func TestASettingThatTheReleaseIgnoresIsRefused(t *testing.T) {
	for version, isRefused := range map[string]bool{"": false, "4.2.5": false, "4.3.0": true, "4.4.2": true} {
		x := Target{Kind: "rabbitmq", Version: version, Settings: map[string]string{"partition_handling": "autoheal"}}.Complete()
		if _, why := x.checkSettings(rabbitmq()); strings.Contains(why, "no effect") != isRefused {
			t.Errorf("%q: got %q", version, why)
		}
	}
}

func TestADefaultThatDoesNotDescribeATopicLeavesTheOwnersUnseen(t *testing.T) {
	twin := owned("nats", nil).ChooseTwin(Observed{Default: properties(FromBroker, "duplicate_window=5s")}, nil, 1)
	if twin.Unseen == "" || twin.Properties.String() != "duplicate_window=5s" {
		t.Errorf("got %+v", twin)
	}
}

func TestWhatAConfigurationFileDoesNotDecideWasNotSeen(t *testing.T) {
	x := Target{Kind: "kafka", Config: &Config{Unseen: "another file decides"}}.Complete()
	if twin := x.ChooseTwin(Observed{Default: properties(FromBroker, "partitions=1")}, nil, 1); twin.Unseen != "another file decides" {
		t.Errorf("got %+v", twin)
	}
}
