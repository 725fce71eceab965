package maxmemory

import (
	"strings"
	"testing"
)

func TestAWarningSaysWhatHappensAtTheLimit(t *testing.T) {
	for _, c := range []struct {
		limit, policy string
		inContainer   bool
		want          string // "" for no warning
	}{
		{"1gb", "ALLKEYS-lru", false, "deletes waiting messages"},
		{"1gb", "volatile-ttl", false, "keys that have an expiry"},
		{"100", "", true, "refuses publishes. The test"},
		{"0mb", "", true, "gets it killed"},
		{"", "allkeys-lru", true, "gets it killed"},
		{"0", "allkeys-lru", false, ""},
		{"", "", false, ""},
	} {
		got := Warning("queue", c.limit, c.policy, c.inContainer)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
