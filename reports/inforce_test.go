package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/systems/target"
)

// ownersCase is a run on three brokers of a project, which have reported the settings.
func ownersCase(kind string, settings ...target.InForce) *brokerCase {
	c := newBrokerCase(kind, nil)
	c.plan.Target.Nodes = 3
	c.plan.Target.Running = make([]target.Node, 3)
	c.setup = &target.Setup{Settings: settings}
	return c
}

func ofBroker(name, key, value, file string) target.InForce {
	return target.InForce{Property: target.Property{Name: name, Key: key, Value: value, Origin: target.FromBroker}, File: file, Matters: true}
}

var oneLoss = checker.Violation{T: 90 * second, ID: "producer-1-1"}

func TestAHintNamesTheOwnersSettingAndItsFile(t *testing.T) {
	replicas := ofBroker("replication.factor", "default.replication.factor", "1", "compose.yaml:14")
	for kind, want := range map[faults.Kind]string{
		faults.PowerLoss: "The setting default.replication.factor=1 (compose.yaml:14) keeps each message on one broker, whose power loss can lose it. Set it to 3, and min.insync.replicas to 2.",
		faults.Kill:      "",
	} {
		run, _ := ownersCase("kafka", replicas).ack(2, oneLoss.ID).outage(5, kind).fails(checker.NoDataLoss, oneLoss)
		if got := strings.Join(run.Diagnosis.Remedies, "\n"); got != want || run.blamesOwner() != (want != "") {
			t.Errorf("after a %s: %q", kind, got)
		}
	}
}

func TestAHintNamesAnUnknownSettingWhoseDefaultLosesMessages(t *testing.T) {
	for _, c := range []struct {
		kind, setting string
		fault         faults.Kind
		isNamed       bool
	}{
		{"nats", "sync_interval", faults.PowerLoss, true},
		{"nats", "sync_interval", faults.Kill, false},
		{"nats", "storage", faults.PowerLoss, false},
		{"redis", "appendonly", faults.Kill, true},
	} {
		unknown := target.InForce{Property: target.Property{Name: c.setting, Unknown: "it is hidden"}}
		run, _ := ownersCase(c.kind, unknown).ack(2, oneLoss.ID).outage(5, c.fault).fails(checker.NoDataLoss, oneLoss)
		hints := strings.Join(run.Diagnosis.Remedies, "\n")
		isNamed := strings.Contains(hints, "The setting "+c.setting+" is unknown (it is hidden). By default it ")
		if isNamed != c.isNamed || run.blamesOwner() {
			t.Errorf("with an unknown %s after a %s: %q", c.setting, c.fault, hints)
		}
	}
}

func TestOnlyAnEvictionThatWasSeenTakesTheBlameFromTheFaults(t *testing.T) {
	for _, evicts := range []bool{true, false} {
		c := ownersCase("redis", ofBroker("maxmemory-policy", "", "allkeys-lru", "redis.conf:2"), ofBroker("appendonly", "", "no", "")).ack(2, oneLoss.ID).outage(5, faults.Kill)
		if evicts {
			c.note(9, history.NoteEvicted, "")
		}
		run, _ := c.fails(checker.NoDataLoss, oneLoss)
		said := run.Diagnosis.Sentence + strings.Join(run.Diagnosis.Remedies, " ")
		blamesKill := strings.Contains(said, "after a kill") || strings.Contains(said, "appendonly") || len(run.Explanations[0].Suspects) > 0
		if strings.Contains(said, "maxmemory-policy=allkeys-lru (redis.conf:2)") != evicts || blamesKill == evicts {
			t.Errorf("with an eviction %t: %s", evicts, said)
		}
	}
}

func TestTheSummaryAndThePageShowTheSettingsAndTheTwin(t *testing.T) {
	hidden := target.InForce{Property: target.Property{Name: "flush.ms", Unknown: "the account may not read it"}}
	c := ownersCase("kafka", ofBroker("partitions", "num.partitions", "6", ""), hidden)
	limit := target.Property{Name: "retention.ms", Value: "5000", Origin: target.FromTopic, Source: "orders"}
	c.setup.Twin = &target.Twin{
		TopicKind: target.TopicKind{Topics: []string{"orders"}, Properties: target.Properties{c.setup.Settings[0].Property}, Uncopied: target.Properties{limit}},
		Untested:  []target.TopicKind{{Topics: []string{"<audit>"}}},
	}
	run, verdict := c.fails(checker.NoDataLoss, oneLoss)
	const lines = "topics     The topic is like your orders. Not tested: your <audit>."
	if got := summaryText(t, run, verdict, SummaryOptions{}); !strings.Contains(got, lines) {
		t.Errorf("the summary has %q", got)
	}
	dir := t.TempDir()
	if err := WriteHTML(dir, run, c.plan, verdict, NewExtract(c.plan, verdict)); err != nil {
		t.Fatal(err)
	}
	page, _ := os.ReadFile(filepath.Join(dir, ReportName))
	for _, want := range []string{"s num.partitions</td>", "<td>unknown</td><td>the account may not read it", "<td>retention.ms</td><td>5000</td><td>your orders", "your &lt;audit&gt;"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestUnreplicatedOffsetsExplainALostCommitAndNoLostMessage(t *testing.T) {
	for slug, hints := range map[string]int{checker.CommitMonotonic: 1, checker.NoDataLoss: 0} {
		c := ownersCase("kafka", ofBroker(target.OffsetCopies, "", "1", "")).ack(2, oneLoss.ID).outage(5, faults.PowerLoss)
		if run, _ := c.fails(slug, oneLoss); len(run.Diagnosis.Remedies) != hints {
			t.Errorf("%s has the hints %q", slug, run.Diagnosis.Remedies)
		}
	}
}
