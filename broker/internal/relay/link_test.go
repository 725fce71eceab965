package relay

import (
	"slices"
	"testing"

	"pestle/broker/step"
)

// The leader's acknowledgement arrives before the home's next tick if their ticks are out of phase.
func TestIdleLinkPingsOncePerIntervalIfAcknowledgedAtOnce(t *testing.T) {
	r := &Relay{Loop: step.NewLoop(step.Config{Node: 1})}
	g := r.group(1)
	g.lead, g.taps[1] = 2, &tap{}
	var pingedAt []int
	for tick := 1; tick <= 3*pingTicks; tick++ {
		r.tickLink(g, &step.Effects{})
		if _, _, sent := g.stream.nextSegment(maxWindow); sent {
			pingedAt = append(pingedAt, tick)
			g.stream.acknowledge(g.stream.sent)
		}
	}
	if want := []int{pingTicks, 2 * pingTicks, 3 * pingTicks}; !slices.Equal(pingedAt, want) {
		t.Errorf("the link pinged at the ticks %v, want %v", pingedAt, want)
	}
}
