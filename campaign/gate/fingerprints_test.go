package gate

import (
	"fmt"
	"testing"
)

// A failure's fingerprint can change between releases of Pestle. An exception in the policy
// must match the failure whether either side uses the old or the new fingerprint.
func TestAWaiverMatchesTheFingerprintOfAnyRelease(t *testing.T) {
	const former, current = "139fe18d", "2347772a"
	for _, found := range []string{former, current} {
		for _, waivers := range [][]string{{former}, {current}, {former, current}} {
			text := policy + "allowed:\n"
			for _, w := range waivers {
				text += fmt.Sprintf("  - {finding: %q, scenario: swarm, owner: team, reason: known, until: fixed, one_in: 30}\n", w)
			}
			p, err := Parse("gate.yaml", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			c := swarm(loses(3), func(c *Campaign) { c.Findings[0].Fingerprint = found })
			if d := Decide(p, []Campaign{c}, today); d.ExitCode != 0 {
				t.Errorf("finding %s with waivers %v: %+v", found, waivers, d.Results[0])
			}
		}
	}
}
