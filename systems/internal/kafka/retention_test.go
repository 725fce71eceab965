package kafka

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/systems/target"
)

func TestRetentionFollowsTheFlags(t *testing.T) {
	for flags, want := range map[string]checker.Retention{
		"":                                   {},
		"--override=log.retention.ms=5000":   {Age: 5e9},
		"--override log.retention.minutes=2": {Age: 120e9},
		"--override=log.retention.ms=1 --override=log.retention.ms=2":            {Age: 2e6},
		"--override=log.retention.ms=-1 --override=log.retention.hours=1":        {},
		"--override=log.retention.ms=9223372036854775807":                        {},
		"--override=log.retention.bytes=4096":                                    {Bytes: 4096},
		"--override=log.retention.bytes=0":                                       {Bytes: 1},
		"--override=log.retention.ms=5000 --override=log.cleanup.policy=compact": {},
		"--override=log.retention.check.interval.ms=1000":                        {},
	} {
		system := New(target.Target{Kind: "kafka", Flags: strings.Fields(flags)}.Complete())
		if got := system.Promises().Retention; got != want {
			t.Errorf("flags %q: the retention is %+v, want %+v", flags, got, want)
		}
	}
}
