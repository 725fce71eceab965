package generator

import "slices"

const (
	// firstCooldown is how long the clients ignore a point after they have had the chance to react to
	// it. It doubles each time, so that a frequent point gets only a few reactions.
	firstCooldown = 50 * millisecond
	// rarePasses is the number of passes after which operators no longer react to a point.
	rarePasses = 12
)

// waiters holds what continues at a place in the code of the broker or of a consumer.
type waiters struct{ waiting []*func() }

// point is a named place in the broker's code.
type point struct {
	sequences            waiters
	passes               int
	quietUntil, cooldown int64

	// The remaining fields belong to Config.Aims.
	answers     waiters
	requests    []action // see aims
	aimedPasses int64
}

func (g *Generator) pointNamed(name string) *point {
	p := g.points[name]
	if p == nil {
		p = &point{cooldown: firstCooldown}
		g.points[name] = p
	}
	return p
}

// Passed tells the generator that a broker has just passed one of faults.Points, so that clients can
// act at that moment. A World need not call it.
func (g *Generator) Passed(name string) {
	if g.stopped {
		return
	}
	p, now := g.pointNamed(name), g.world.Now()
	g.wake(&p.sequences)
	if p.passes++; now < p.quietUntil {
		return
	}
	p.quietUntil, p.cooldown = now+p.cooldown, 2*p.cooldown
	for _, t := range g.topics {
		if p.passes <= rarePasses && t.alert && t.draws.Permille(t.reactions) {
			t.alert = false
			g.later(0, func() { t.operate(func() { t.alert = true }) })
		}
	}
	for _, t := range g.tenants {
		if t.draws.Permille(500) {
			g.later(0, t.act)
		}
	}
}

// awaitPoint runs the callback when a point is next passed, or else after longestAmbush.
func (g *Generator) awaitPoint(p *waiters, then func()) {
	p.waiting = append(p.waiting, &then)
	g.later(longestAmbush, func() {
		if i := slices.Index(p.waiting, &then); i >= 0 {
			p.waiting = slices.Delete(p.waiting, i, i+1)
			then()
		}
	})
}

// wake continues the sequences that wait for a point, and reports whether there are any.
func (g *Generator) wake(p *waiters) bool {
	waiting := p.waiting
	p.waiting = nil
	for _, then := range waiting {
		g.later(0, *then)
	}
	return len(waiting) > 0
}
