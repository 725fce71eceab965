package scenarios

import (
	"testing"

	"pestle/faults"
)

func TestReleaseThatCannotSyncGetsKills(t *testing.T) {
	for _, c := range []struct {
		version, sync string
		want          faults.Kind
		notes         int
	}{{"2.9.25", "best", faults.Kill, 1}, {"2.10.0", "best", faults.PowerLoss, 0}, {"2.9.25", "2m", faults.PowerLoss, 0}} {
		s := mustParse(t, "target: {kind: nats, settings: {sync_interval: "+c.sync+"}}\nfaults: [{kind: power-loss, target: broker, for: 1s}]", "target.version="+c.version)
		p, err := Expand(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		if p.Faults[0].Kind != c.want || len(s.Notes()) != c.notes {
			t.Errorf("%s with %s has a %s and the notes %q", c.version, c.sync, p.Faults[0].Kind, s.Notes())
		}
	}
}
