package known

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/systems/target"
)

func TestAMatchNeedsTheTriggerAndTheEvidence(t *testing.T) {
	for _, c := range []struct{ id, trigger, cause, log string }{
		{"nats-7549", "file-damage", "no-data-loss/missing-on-read-back", ""},
		{"nats-7549", "file-damage", "last-value/value-lost", ""},
		{"nats-damaged-sequence", "file-damage", "comes-back/broker-absent", "Server is ready\nStarting nats-server\nStarting restore for stream"},
		{"nats-damaged-sequence", "file-damage", "comes-back/broker-crashed", "server.(*msgBlock).indexCacheBuf(0x1)"},
		{"nats-probe-file", "power-loss", "comes-back/broker-absent", "JetStream account '_test_17' could not be resolved"},
		{"nats-failed-sync", "fsync-error kill power-loss", "no-data-loss/acked-message-lost", "Critical write error: sync 1.blk\n215 past last stream sequence of 153"},
		{"nats-failed-sync", "fsync-error kill power-loss", "position-consistency/position-conflict", "Critical write error: sync 1.blk\n215 past last stream sequence of 153"},
		{"nats-7567", "partition pause power-loss", "last-value/value-stale", ""},
		{"nats-interest-move", "reassign", "no-data-loss/requeued-message-lost", "All consumers not online"},
		{"nats-scale-up-kill", "set-replicas kill", "comes-back/broker-absent", "catchup aborted, no leader for stream"},
		{"nats-stuck-catchup", "partition", "consumer-progress/backlog-stalled", strings.Repeat("Expected first catchup entry to be a snapshot and peerstate\n", 15)},
		{"rabbitmq-12366", "stop admin/recreate-queue", "no-data-loss/acked-message-lost", "abdicates term: 1!\nfollower did not have entry at 649"},
		{"rabbitmq-17504", "upgrade remove admin/enable-feature-flags", "no-data-loss/acked-message-lost", "{rabbit_fifo_v3,update_consumer"},
		{"rabbitmq-15725", "topics/create kill", "admin-calls/call-failed", "was not found on this node. Starting member as a new one"},
		{"kafka-tombstones", "kill", "last-value/deleted-key-present", ""},
		{"kafka-20314", "kill", "comes-back/broker-exited", "[ [ SegfaultHandler caught a segfault in thread 0x1 ] ]\ncom.oracle.svm.core.posix.headers.Pwd.getpwuid(Pwd.java)"},
		{"redis-failed-sync", "fsync-error power-loss", "comes-back/broker-exited", "Bad file format"},
		{"redis-torn-write", "power-loss", "comes-back/broker-exited", "Bad file format"},
		{"beanstalkd-536", "disk-write-short kill", "no-data-loss/acked-message-lost", "file.c:1 in filewrite"},
		{"nsq-unreadable-file", "disk-read-error", "no-data-loss/acked-message-lost", "saving bad file"},
		{"beanstalkd-477", "fsync-error power-loss", "no-data-loss/acked-message-lost", "walg.c:1 in walsync: fsync"},
		{"rabbitmq-short-write", "disk-write-short kill", "no-data-loss/acked-message-lost", "{gap_between_snapshot_and_first_index,"},
		{"rabbitmq-empty-feature-flags", "power-loss", "comes-back/broker-exited", "try_to_read_enabled_feature_flags_list"},
	} {
		system, _, _ := strings.Cut(c.id, "-")
		for name, spoil := range map[string]func(*Run, *Violation){
			"":                      func(*Run, *Violation) {},
			"an incomplete trigger": func(r *Run, _ *Violation) { r.Faults = r.Faults[1:] },
			"a fault on a client":   func(r *Run, _ *Violation) { r.Faults[0].Target = "producer-1" },
			"an earlier violation":  func(_ *Run, v *Violation) { v.At = 1 },
			"another property":      func(_ *Run, v *Violation) { v.Property = "no-data-corruption" },
			"another system":        func(r *Run, _ *Violation) { r.Target.Kind = "activemq" },
			"no evidence":           func(r *Run, v *Violation) { r.Logs, r.Views, r.Target.Settings, v.Detail = nil, nil, nil, "" },
		} {
			r := Run{
				Target: target.Target{Kind: system, Settings: map[string]string{"sync_interval": "default", "retention": "interest"}, Flags: []string{"delete.retention.ms=2000"}},
				Logs:   map[string]string{"broker-1": c.log, "broker-2": c.log, "broker-3": c.log},
				Views:  map[string]string{"broker-1": "stream orders: 9 messages", "broker-2": "stream orders: 12 messages"},
			}
			for _, word := range strings.Fields(c.trigger) {
				kind, action, _ := strings.Cut(word, "/")
				r.Faults = append(r.Faults, Fault{faults.Fault{Kind: faults.Kind(kind), Action: action, Target: "broker-1", Model: "posix"}, minute, 2 * minute, "3 dropped, 1.blk flipped"})
			}
			v := Violation{At: 3 * minute, Acked: minute, Detail: "broker-1 is out of memory, and the replica on broker-1 held nothing"}
			v.Property, v.Code, _ = strings.Cut(c.cause, "/")
			second := v
			spoil(&r, &second)
			if bug, _ := r.Match([]Violation{v, second}); (bug.ID == c.id) != (name == "") {
				t.Errorf("%s with %q matches %q", c.id, name, bug.ID)
			}
		}
	}
}

func TestAFailedSyncOfNATSNeedsARestartBeforeThePowerLoss(t *testing.T) {
	for trigger, want := range map[string]bool{
		"fsync-error kill power-loss":            true,
		"fsync-error stop power-loss":            true,
		"fsync-error power-loss":                 false,
		"fsync-error power-loss power-loss":      false,
		"fsync-error power-loss kill power-loss": false,
		"kill fsync-error power-loss":            false,
		"fsync-error power-loss kill":            false,
		"fsync-error kill/broker-2 power-loss":   false,
	} {
		r := Run{Target: target.Target{Kind: "nats"}, Logs: map[string]string{"broker-1": "Critical write error: sync 1.blk\n215 past last stream sequence of 153"}}
		for i, word := range strings.Fields(trigger) {
			kind, broker, _ := strings.Cut(word, "/")
			at := int64(i+1) * minute
			r.Faults = append(r.Faults, Fault{Fault: faults.Fault{Kind: faults.Kind(kind), Target: cmp.Or(broker, "broker-1")}, From: at, To: at + 1})
		}
		for _, property := range []string{checker.NoDataLoss, checker.PositionConsistency} {
			bug, _ := r.Match([]Violation{{Property: property, Code: "acked-message-lost", At: 9 * minute}})
			if (bug.ID == "nats-failed-sync") != want {
				t.Errorf("%s after %s matches %q", property, trigger, bug.ID)
			}
		}
	}
}

func TestASilentConsumerOfBeanstalkdExplainsOnlyItsOwnJobs(t *testing.T) {
	const held = "it was not finished, and not delivered again"
	for name, c := range map[string]struct {
		paused, detail string
		at             int64
	}{
		"":                          {"consumer-handover-1", held, 2 * minute},
		"a paused broker":           {"broker-1", held, 2 * minute},
		"a job that nobody has got": {"consumer-handover-1", "it was not delivered", 2 * minute},
		"after the pause":           {"consumer-handover-1", held, 4 * minute},
	} {
		pause := Fault{Fault: faults.Fault{Kind: faults.Pause, Target: c.paused}, From: minute, To: 3 * minute}
		r := Run{Target: target.Target{Kind: "beanstalkd"}, Faults: []Fault{pause}}
		bug, _ := r.Match([]Violation{{Property: "drain", Code: "message-stranded", Detail: c.detail, At: c.at}})
		if (bug.ID == "beanstalkd-silent-consumer") != (name == "") {
			t.Errorf("%q matches %q", name, bug.ID)
		}
	}
}

func TestStaticBugsAreDocumentedAndNameRealCauses(t *testing.T) {
	read := func(page string) string {
		text, err := os.ReadFile("../../" + page)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	findings := read(Page)
	anchors := strings.ReplaceAll(regexp.MustCompile(`[.:,']`).ReplaceAllString(strings.ToLower(findings), ""), " ", "-")
	for _, s := range signatures() {
		if !strings.Contains(anchors, "###-"+s.Section+"\n") || !strings.Contains(findings, s.URL) || !strings.Contains(findings, "| `"+s.ID+"` |") {
			t.Errorf("the manual lacks the section, the link or the row of %s", s.ID)
		}
		for _, word := range strings.Fields(s.causes) {
			if !slices.ContainsFunc(checker.Causes(), func(c checker.Cause) bool { return lists(word, c.Property, c.Code) }) {
				t.Errorf("%s explains %s, which is no cause", s.ID, word)
			}
		}
	}
}

func TestAPlainPowerLossCanTearTheFileOfRedis(t *testing.T) {
	fault := func(kind faults.Kind, model string, at int64) Fault {
		return Fault{Fault: faults.Fault{Kind: kind, Model: model, Target: "broker-1"}, From: at * minute, To: at*minute + 1}
	}
	for name, c := range map[string]struct {
		faults []Fault
		want   string
	}{
		"alone":                         {[]Fault{fault(faults.PowerLoss, "", 1)}, "redis-torn-write"},
		"with whole writes dropped":     {[]Fault{fault(faults.PowerLoss, faults.ModelUntorn, 1)}, ""},
		"if Redis ran again afterwards": {[]Fault{fault(faults.PowerLoss, "", 1), fault(faults.Kill, "", 2)}, ""},
		"after damage to its files":     {[]Fault{fault(faults.FileDamage, "", 1), fault(faults.PowerLoss, "", 2)}, ""},
	} {
		r := Run{Target: target.Target{Kind: "redis"}, Faults: c.faults, Logs: map[string]string{"broker-1": "Bad file format"}}
		if bug, _ := r.Match([]Violation{{Property: "comes-back", Code: "broker-exited", At: 3 * minute}}); bug.ID != c.want {
			t.Errorf("%s: matches %q, want %q", name, bug.ID, c.want)
		}
	}
}

func TestABugOfASweepNeedsItsTrial(t *testing.T) {
	for trial, want := range map[string]string{
		"file-error open streams/a/msgs/*.key restart-1 1": "nats-unreadable-key",
		"file-error open streams/a/msgs/*.blk restart-1 1": "",
		"": "",
	} {
		run := Run{Version: "2.15.4", Trial: trial}
		run.Target.Kind = "nats"
		if bug, _ := run.Match([]Violation{{Property: checker.NoDataLoss, Code: "acked-message-lost"}}); bug.ID != want {
			t.Errorf("a loss after %q matches %q, want %q", trial, bug.ID, want)
		}
	}
}

func TestAnUnreadableConsumerExplainsOnlyALossFromAnInterestStream(t *testing.T) {
	for retention, want := range map[string]string{"interest": "nats-unreadable-consumer", "limits": ""} {
		run := Run{Version: "2.15.4", Trial: "file-error open streams/a/obs/b/o.dat restart-1 1"}
		run.Target.Kind, run.Target.Settings = "nats", map[string]string{"retention": retention}
		if bug, _ := run.Match([]Violation{{Property: checker.NoDataLoss, Code: "acked-message-lost"}}); bug.ID != want {
			t.Errorf("a loss with retention %s matches %q, want %q", retention, bug.ID, want)
		}
	}
}

func TestABugOfASideTopicNeedsItsTraitsAndItsTime(t *testing.T) {
	for _, c := range []struct {
		traits       string
		consumerMade int64
		want         string
	}{
		{"retention=interest", 3 * minute, "nats-interest-consumer"},
		{"retention=interest", 2 * minute, "nats-interest-consumer"},
		{"retention=interest operation=recreate-consumer", minute, ""},
		{"retention=limits", 3 * minute, ""},
		{"retention=interest operation=scale", minute, "nats-interest-move"},
	} {
		stop := Fault{Fault: faults.Fault{Kind: faults.Stop, Target: "broker-1"}, From: 2 * minute, To: 4 * minute}
		run := Run{Target: target.Target{Kind: "nats"}, Faults: []Fault{stop}, Logs: map[string]string{"broker-1": "All consumers not online"}}
		v := Violation{
			Property: checker.EachTopic, Code: "topic-replica-lacks-message",
			Traits: c.traits, ConsumerMade: c.consumerMade, Acked: 3 * minute,
		}
		if bug, _ := run.Match([]Violation{v}); bug.ID != c.want {
			t.Errorf("%+v: matches %q", c, bug.ID)
		}
	}
}

func TestARemovedReplicaExplainsOnlyATruncatedTopicThatMoves(t *testing.T) {
	r := Run{
		Target: target.Target{Kind: "kafka"}, Version: "4.4.0",
		Faults: []Fault{{Fault: faults.Fault{Kind: faults.Kill, Target: "broker-3"}, From: 1, To: 2}},
		Logs:   map[string]string{"broker-3": "Truncating side-06-2 to offset 0 below high watermark 5"},
	}
	for _, c := range []struct{ topic, traits, want string }{
		{"side-06", "replicas=2 operation=reassign", "kafka-removed-replica"},
		{"side-07", "replicas=2 operation=reassign", ""},
		{"side-06", "replicas=2 operation=trim", ""},
	} {
		v := Violation{Property: checker.EachTopic, Code: "topic-position-changed", At: minute, Topic: c.topic, Traits: c.traits}
		if bug, _ := r.Match([]Violation{v}); bug.ID != c.want {
			t.Errorf("%s with %s matches %q, want %q", c.topic, c.traits, bug.ID, c.want)
		}
	}
}

func TestStaticEveryBugCanBeAvoided(t *testing.T) {
	var avoidable []string
	for _, kind := range target.Kinds() {
		for _, trigger := range target.TriggersOf(kind.Name) {
			avoidable = append(avoidable, trigger.Bug)
		}
	}
	slices.Sort(avoidable)
	if got, want := slices.Compact(avoidable), slices.Sorted(slices.Values(IDs())); !slices.Equal(got, want) {
		t.Errorf("package target has the triggers of\n%v\nbut the bugs are\n%v", got, want)
	}
}

func TestSeveralBugsCanExplainOneCause(t *testing.T) {
	fault := func(kind faults.Kind, at int64, note string) Fault {
		return Fault{faults.Fault{Kind: kind, Target: "broker-1"}, at * minute, at*minute + 1, note}
	}
	r := Run{
		Target: target.Target{Kind: "beanstalkd"}, Logs: map[string]string{"broker-1": "file.c:1 in filewrite: write"},
		Faults: []Fault{
			fault(faults.PowerLoss, 2, `unsynced directory changes: 1 of 1 undone, beginning with ["binlog.2"]`),
			fault(faults.DiskFull, 4, ""), fault(faults.Kill, 6, ""),
		},
	}
	for want, ackedAt := range map[string][]int64{
		"beanstalkd-directory":                {1},
		"beanstalkd-536":                      {5},
		"beanstalkd-directory beanstalkd-536": {1, 5},
		"":                                    {1, 3, 5},
	} {
		var violations []Violation
		for _, at := range ackedAt {
			violations = append(violations, Violation{Property: checker.NoDataLoss, Code: "acked-message-lost", At: 9 * minute, Acked: at * minute})
		}
		var got []string
		for _, bug := range r.MatchEach(violations) {
			got = append(got, bug.ID)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("losses of the minutes %v match %v, want %q", ackedAt, got, want)
		}
	}
}

func TestADeadLeaderOfRabbitMQExplainsOnlyAReplicatedQueue(t *testing.T) {
	kill := Fault{Fault: faults.Fault{Kind: faults.Kill, Target: "broker-1"}, From: minute, To: 3 * minute}
	v := Violation{Property: "producer-progress", Code: "no-ack-while-available", At: 2 * minute, Detail: "producer-1 got no ack by 120 s"}
	for _, c := range []struct {
		version, queues string
		want            bool
	}{{"3.10.8", "quorum", true}, {"3.10.8", "classic", false}, {"4.2.5", "quorum", false}} {
		r := Run{Target: target.Target{Kind: "rabbitmq", Nodes: 3, Settings: map[string]string{"queues": c.queues}}, Version: c.version, Faults: []Fault{kill}}
		if _, matches := r.Match([]Violation{v}); matches != c.want {
			t.Errorf("%s with %s queues matches: %t", c.version, c.queues, matches)
		}
	}
}
