package compose

import (
	"strings"
	"testing"

	"pestle/systems/catalog"
	"pestle/systems/target"
)

func TestARemedyNeedsTheOutageThatItsSettingLosesDataIn(t *testing.T) {
	for _, c := range []struct {
		flags   string
		outages map[string]target.Outage
		want    []string // a part of each remedy
	}{
		{"", map[string]target.Outage{"jobs": target.BrokerEnded}, []string{"jobs with --appendonly yes."}},
		{"", map[string]target.Outage{"jobs": target.PowerWasLost}, []string{"--appendonly yes.", "--appendfsync always"}},
		{"", map[string]target.Outage{"worker": target.PowerWasLost}, nil},
		{"--appendonly yes", map[string]target.Outage{"jobs": target.BrokerEnded}, nil},
		{"--appendonly yes", map[string]target.Outage{"jobs": target.PowerWasLost}, []string{"--appendfsync always"}},
		{"--appendonly yes --appendfsync always", map[string]target.Outage{"jobs": target.PowerWasLost}, nil},
	} {
		redis := catalog.Container{Service: "jobs", Image: "redis:7", Command: strings.Fields("redis-server " + c.flags), Files: func() []catalog.ContainerFile { return nil }}
		got := remediesFor(catalog.Recognize([]catalog.Container{redis}), c.outages)
		if len(got) != len(c.want) {
			t.Fatalf("%q after %v: got %q, want %q", c.flags, c.outages, got, c.want)
		}
		for i, part := range c.want {
			if !strings.Contains(got[i], part) {
				t.Errorf("%q after %v: %q lacks %q", c.flags, c.outages, got[i], part)
			}
		}
	}
}
