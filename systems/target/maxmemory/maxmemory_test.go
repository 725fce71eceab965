package maxmemory

import (
	"strings"
	"testing"
)

func TestAWarningSaysWhatHappensAtTheLimit(t *testing.T) {
	for _, c := range []struct {
		limit, policy string
		ofContainer   int64
		want          string // "" for no warning
	}{
		{"1gb", "ALLKEYS-lru", 0, "deletes waiting messages"},
		{"1gb", "volatile-ttl", 0, "keys that have an expiry"},
		{"100", "", 1 << 20, "refuses publishes. The test"},
		{"0mb", "", 1 << 20, "gets it killed"},
		{"", "allkeys-lru", 1 << 20, "gets it killed"},
		{"0", "allkeys-lru", 0, ""},
		{"", "", 0, ""},
	} {
		got := Warning("queue", c.limit, c.policy, c.ofContainer)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
