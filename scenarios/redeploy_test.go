package scenarios

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

const projectOfThree = `
name: three
target:
  kind: nats
  running: [{service: a, address: "a:4222"}, {service: b, address: "b:4222"}, {service: c, address: "c:4222"}]
compose: {files: [compose.yaml]}
`

func planOfProject(t *testing.T, keys string, seed uint64) (Plan, error) {
	t.Helper()
	s, err := Parse(filepath.Join(t.TempDir(), "stack.yaml"), []byte(projectOfThree+keys), nil)
	if err != nil {
		return Plan{}, err
	}
	p, err := Expand(s, seed)
	if err != nil {
		return p, err
	}
	return ParsePlan(p.Canonical())
}

// redeploySteps returns how many brokers each step of the plan redeploys.
func redeploySteps(p Plan) (sizes []int) {
	last := int64(-1)
	for _, f := range p.Faults {
		if f.Kind != faults.Redeploy {
			continue
		}
		if f.Anchor.At != last {
			sizes = append(sizes, 0)
		}
		last = f.Anchor.At
		sizes[len(sizes)-1]++
	}
	slices.Sort(sizes)
	return sizes
}

func TestEverySeedOfAProjectRedeploysAllBrokersAndSomeAlsoOneAtATime(t *testing.T) {
	var steps []string
	for seed := uint64(1); seed <= 6; seed++ {
		p, err := planOfProject(t, "faults: hazards", seed)
		if err != nil {
			t.Fatal(err)
		}
		steps = append(steps, fmt.Sprint(redeploySteps(p)))
		if !slices.Contains(redeploySteps(p), 3) || !p.HazardScope(WorldDocker).Project {
			t.Errorf("seed %d redeploys %v brokers, want all at once", seed, redeploySteps(p))
		}
		first := func(blow faults.Kind) int {
			return slices.IndexFunc(p.Episodes, func(e Episode) bool { return e.Blow == blow })
		}
		if first(faults.Redeploy) < max(first(faults.Kill), first(faults.Stop)) {
			t.Errorf("seed %d would blame the redeploy for what a kill or a stop loses", seed)
		}
	}
	if !slices.Contains(steps, "[1 1 1 3]") {
		t.Errorf("no seed redeploys one broker at a time: %v", steps)
	}
}

func TestOnlyAProjectIsRedeployed(t *testing.T) {
	for _, settings := range [][]string{{"target.kind=nats"}, {"target.kind=nats", "target.image=nats"}} {
		p := plansOf(t, "hazards", WorldDocker, 2, 1, settings...)[0]
		if redeploySteps(p) != nil || p.HazardScope(WorldDocker).Project {
			t.Errorf("%v: the plan has a redeploy, or its hazard", settings)
		}
		for _, key := range []string{"faults=[{kind: redeploy, target: broker, for: 1s}]", "episodes=[{blow: redeploy}]"} {
			s, err := Load("targets/nats-safe", append(settings, key))
			if err == nil {
				err = s.RunsIn(WorldDocker)
			}
			if !strings.Contains(fmt.Sprint(err), needsProject) {
				t.Errorf("%v with %s: %v", settings, key, err)
			}
		}
	}
}

func TestAListedRedeployIsChecked(t *testing.T) {
	for episode, want := range map[string]string{
		"{blow: redeploy, victim: each, queue: held}": "<nil>",
		"{blow: kill, victim: each}":                  "needs blow: redeploy",
		"{blow: redeploy, impairment: partition}":     "takes no impairment",
	} {
		if _, err := planOfProject(t, "episodes: ["+episode+"]", 1); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", episode, err, want)
		}
	}
}
