package stack

import (
	"fmt"
	"strings"
	"testing"

	"pestle/scenarios"
)

// fromImage returns the last broker's definition and the files of a generated project.
func fromImage(t *testing.T, scenario string, settings []string) (string, error) {
	s, err := scenarios.Load(scenario, settings)
	if err != nil {
		return "", err
	}
	plan, err := scenarios.Expand(s, 1)
	if err == nil {
		plan, err = scenarios.ParsePlan(plan.Canonical())
	}
	if err != nil {
		return "", err
	}
	p, err := ProjectOf(t.Context(), plan)
	if err != nil {
		return "", err
	}
	_, err = p.Isolate(plan)
	return fmt.Sprint(s.Worlds, p.Services[scenarios.BrokerName(plan.Target.Size())].keys, p.Configs), err
}

func TestAnImageGetsTheTargetsSettings(t *testing.T) {
	for _, c := range []struct{ scenario, settings, want, refusal string }{
		{"targets/redis-safe", "redis target.flags=[--hz=5]", "--appendfsync always --save  --hz 5", ""},
		{"targets/redis-safe", "bitnami/valkey", "entrypoint:[valkey-server]", ""},
		{"targets/kafka-safe", "apache/kafka", "VOTERS:1@broker-1:9093,2@broker-2:9093,3@broker-3:9093", ""},
		{"targets/kafka-safe", "apache/kafka target.flags=[--override=a.b_c=1]", "KAFKA_A_B__C:1", ""},
		{"targets/kafka-safe", "bitnami/kafka target.flags=[--override=a.b=1]", "KAFKA_CFG_A_B:1", ""},
		{"targets/kafka-safe", "bitnami/kafka target.flags=[--override=a.b_c=1]", "", "no way to write"},
		{"targets/kafka-safe", "redpandadata/redpanda", "--seeds=broker-1:9093", ""},
		{"targets/kafka-safe", "redpandadata/redpanda", "target:/etc/redpanda/.bootstrap.yaml", ""},
		{"targets/kafka-safe", "redpandadata/redpanda", "kafka_batch_max_bytes: 8388608\n", ""},
		{"targets/kafka-safe", "apache/kafka", "mode:0644 source:broker-3/mnt/shared/config/log4j2.yaml", ""},
		{"targets/activemq-safe", "apache/activemq-artemis", "JAVA_ARGS_APPEND:-Dbrokerconfig.maxDiskUsage=100", ""},
		{"targets/nats-safe", "nats", "sync_interval: always", ""},
		{"targets/nsq-safe", "nsqio/nsq", "--sync-every=1", ""},
		{"targets/rabbitmq-safe", "rabbitmq target.nodes=3", "nodes.3 = broker-3@broker-3", ""},
		{"targets/rabbitmq-stream-safe", "rabbitmq", "advertised_host = broker-3", ""},
		{"targets/activemq-safe", "apache/activemq-artemis", "ANONYMOUS_LOGIN:true", ""},
		{"targets/beanstalkd-safe", "beanstalkd compose.allow=[power-loss]", "-b /data -f 0", ""},
		{"first-light", "pestle:dev", "--durability=fsync", ""},
		{"targets/redis-safe", "redis target.nodes=3", "", "target.nodes must be 1"},
		{"targets/redis-safe", "nats", "", "an image of nats"},
		{"targets/redis-safe", "re$dis", "", "must be the name of an image"},
		{"targets/redis-safe", "redis compose.files=[a.yaml]", "", "cannot be used with compose.files"},
		{"targets/kafka-safe", "kafka target.version=4.0.0", "", "learns the release from the image"},
		{"targets/kafka-safe", "kafka target.flags=[--other]", "", "only --override"},
	} {
		got, err := fromImage(t, c.scenario, strings.Fields("target.image="+c.settings))
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) || !strings.Contains(got, c.want) || err == nil && !strings.HasPrefix(got, "[docker]") {
			t.Errorf("%v: got %s, %v", c, got, err)
		}
	}
}
