package generator

import (
	"testing"

	"pestle/broker/step"
	"pestle/faults"
)

func TestAimsNamePointsOrGuardsThatExist(t *testing.T) {
	guards := map[string]bool{}
	new(step.GuardCounts).Each(func(name string, isThreshold bool, _ int64) { guards[name] = !isThreshold })
	for _, row := range aims() {
		for _, name := range row.after {
			if _, isPoint := faults.FindPoint(name); !isPoint && !guards[name] {
				t.Errorf("%q is neither a point nor the guard of a rare state", name)
			}
		}
	}
}

func TestAimedRequestGoesToTheBrokerOfItsPoint(t *testing.T) {
	for _, aims := range []bool{false, true} {
		w := newPlayback(Config{Aims: aims})
		g, aimed := w.generator, 0
		g.level = 3
		g.addTopic("t").aimShare = 1000
		p := g.pointNamed("snapshot-installed")
		p.aimedPasses, p.requests = 1, []action{func(x *topic, _ func()) {
			if x.preferred == "b" {
				aimed++
			}
		}}
		for i := range int64(20) {
			w.After(i*second, func() { g.PassedAt("b", "snapshot-installed") })
		}
		w.run(20 * second)
		if aims != (aimed > 0) {
			t.Errorf("with Aims %t, %d requests went to the broker", aims, aimed)
		}
	}
}
