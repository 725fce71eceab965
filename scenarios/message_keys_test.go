package scenarios

import (
	"fmt"
	"strings"
	"testing"
)

const threeKafkas = "target: {kind: kafka, nodes: 3}\nfaults: hazards\n"

func TestHazardsSpreadATopicOverPartitionsAndKeys(t *testing.T) {
	for setting, want := range map[string]string{
		"name=s":                                     "3 partitions, 12 keys, needed true",
		"target.image=apache/kafka:4.4.0":            "3 partitions, 12 keys, needed true",
		"target.settings.partitions=12":              "12 partitions, 48 keys, needed true",
		"target.settings.partitions=1":               "1 partitions, 12 keys, needed true",
		"target.flags=[--override=num.partitions=6]": "1 partitions, 12 keys, needed true",
		"workload.keys=5":                            "3 partitions, 5 keys, needed true",
		"workload.keys=0":                            "3 partitions, 0 keys, needed false",
		"workload.client.command=[./client]":         "3 partitions, 12 keys, needed false",
		"target.settings.cleanup=compact":            "3 partitions, 0 keys, needed false",
		"target.settings.group_protocol=share":       "3 partitions, 0 keys, needed false",
		"features.batches=100%":                      "3 partitions, 0 keys, needed false",
		"target.kind=nats":                           "1 partitions, 0 keys, needed false",
		"faults=[]":                                  "1 partitions, 0 keys, needed false",
	} {
		p := expand(t, mustParse(t, threeKafkas, setting), 1)
		if got := fmt.Sprintf("%d partitions, %d keys, needed %v", p.Target.Partitions(), p.Workload.Keys, p.Workload.NeedsKeys()); got != want {
			t.Errorf("%s: %s, want %s", setting, got, want)
		}
	}
}

func TestKeysAreRefusedWhereTheyKeepNoOrder(t *testing.T) {
	for setting, want := range map[string]string{
		"target.kind=redis":                    "workload.keys cannot be used with redis",
		"target.settings.cleanup=compact":      "compaction would keep only the last message of each key",
		"target.settings.group_protocol=share": "keep no order",
		"features.batches=10%":                 "a batch goes to one partition",
		"workload.keys=10001":                  "allowed: 0..",
	} {
		if _, err := parseLines(threeKafkas+"workload: {keys: 4}", setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", setting, err, want)
		}
	}
}

func TestASettingTakesItsVendorsSpelling(t *testing.T) {
	for spelling, choice := range map[string]string{"1": "leader", `"1"`: "leader", "0": "none", "-1": "all", "[1, leader]": "leader"} {
		got := expand(t, mustParse(t, threeKafkas, "target.settings.acks="+spelling), 1)
		want := expand(t, mustParse(t, threeKafkas, "target.settings.acks="+choice), 1)
		if got.Hash() != want.Hash() {
			t.Errorf("acks=%s gives %v, and not the plan of %s", spelling, got.Target.Settings, choice)
		}
	}
	if _, err := parseLines("target: {kind: redis, settings: {acks: 1}}"); err == nil || !strings.Contains(err.Error(), "for redis it must be all or primary") {
		t.Errorf("Redis with Kafka's spelling: %v", err)
	}
}

func TestAClientImageNeedsBrokersInContainers(t *testing.T) {
	const program = threeKafkas + "workload: {client: {command: [./client]}}"
	const brokers, client = "target.image=apache/kafka:4.4.0", "workload.client.image=own-client"
	p := expand(t, mustParse(t, program, brokers, client), 1)
	if err := p.RunsIn(WorldDocker); err != nil || p.Workload.ClientImage() != "own-client" {
		t.Errorf("the image is %q; error %v", p.Workload.ClientImage(), err)
	}
	for want, settings := range map[string][]string{
		"name that in workload.client.image": {brokers},
		"set target.image or compose.files":  {client},
		"write the name of an image":         {brokers, "workload.client.image=two words"},
	} {
		if _, err := parseLines(program, settings...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", settings, err, want)
		}
	}
}
