package images

import (
	"fmt"
	"strings"
	"testing"

	"pestle/systems/target"
)

// An image and an installed broker get their texts and flags from the same functions.
func TestARecipeHasWhatTheOwnerChoseAndNoSaferValue(t *testing.T) {
	owners := func(text string) *target.Config {
		return &target.Config{Path: "/a/b.conf", Files: map[string]string{"b.conf": text}}
	}
	for _, c := range []struct {
		target     target.Target
		has, lacks string
	}{
		{target.Target{Kind: "redis", Config: owners("save 60 1\n")}, "save 60 1", "--append"},
		{target.Target{Kind: "kafka", Nodes: 3, Config: owners("min.insync.replicas=1\n")}, "KAFKA_MIN_INSYNC_REPLICAS:1", "REPLICATION_FACTOR"},
		{target.Target{Kind: "kafka", Config: owners("num.partitions:\\\n  6\n")}, "KAFKA_NUM_PARTITIONS:6", "SESSION_TIMEOUT"},
		{target.Target{Kind: "nats", Nodes: 3, Config: owners("jetstream { max_file: 1G }\n")}, "max_file: 1G", "sync_interval"},
		{target.Target{Kind: "rabbitmq", Config: owners("heartbeat = 5\n")}, "heartbeat = 5", "partition_handling"},
		{target.Target{Kind: "rabbitmq", Settings: map[string]string{"partition_handling": "autoheal"}}, "cluster_partition_handling = autoheal", "heartbeat"},
		{target.Target{Kind: "kafka"}, "-XX:TieredStopAtLevel=1", "GC"},
		{target.Target{Kind: "kafka", Config: owners("num.partitions=2\n")}, "KAFKA_NUM_PARTITIONS:2", "JAVA_OPTIONS"},
		{target.Target{Kind: "kafka", Nodes: 3}.WithShortLogs(), "KAFKA_LOG_ROLL_MS:5000", "RETENTION"},
		{target.Target{Kind: "rabbitmq", Nodes: 3}.WithShortLogs(), "raft.segment_max_entries = 256", "heartbeat"},
		{target.Target{Kind: "rabbitmq", Nodes: 3}.WithShortLogs(), "quorum_snapshot_interval 256", "heartbeat"},
		{target.Target{Kind: "kafka", Nodes: 3, Config: owners("num.partitions=2\n")}.WithShortLogs(), "KAFKA_NUM_PARTITIONS:2", "LOG_ROLL"},
		{target.Target{Kind: "nats", Settings: map[string]string{"sync_interval": "10s"}}, `sync_interval: "10s"`, "always"},
	} {
		c.target.Image = c.target.Kind
		recipes, err := Recipes(c.target.Complete())
		if text := fmt.Sprint(recipes); err != nil || !strings.Contains(text, c.has) || strings.Contains(text, c.lacks) {
			t.Errorf("got %s, %v; want %q without %q", text, err, c.has, c.lacks)
		}
	}
}
