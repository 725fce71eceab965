package compose

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/docker/docker/client"

	"pestle/faults"
	"pestle/internal/ondisk"
	"pestle/run/driver"
	"pestle/scenarios"
)

var (
	fullDisk        = faults.Fault{Ref: 1, Kind: faults.DiskFull, Target: "broker-1"}
	strictPowerLoss = faults.Fault{Ref: 2, Kind: faults.PowerLoss, Target: faults.Leader, Model: faults.ModelTotal}
	firstBroker     = scenarios.Process{Name: "broker-1", Role: faults.Broker, Number: 1}
)

func permittedPlan(list ...faults.Fault) scenarios.Plan {
	return scenarios.Plan{Target: scenarios.Target{Kind: "redis"}, PrivilegedDisks: true, Faults: list}
}

// groupWithDisk returns a group whose only broker has a disk. noFaults is as in heldDisks.
func groupWithDisk(plan scenarios.Plan, noFaults string) *podGroup {
	g := newPodGroup(Options{})
	p := &pod{Process: firstBroker, disks: map[string]int{"/data": 0}, process: process{id: "id"}}
	g.layout.Plan, g.pods, g.byName[p.Name], g.disks.noFaults = plan, []*pod{p}, p, noFaults
	return g
}

func TestADiskGetsFUSEOnlyIfItsPlanNeedsIt(t *testing.T) {
	ofService := permittedPlan(strictPowerLoss)
	ofService.Workload.Application = &scenarios.Application{}
	for name, c := range map[string]struct {
		plan scenarios.Plan
		want bool
	}{
		"a full disk":                {permittedPlan(fullDisk), true},
		"a power loss with a model":  {permittedPlan(strictPowerLoss), true},
		"a plain power loss":         {permittedPlan(faults.Fault{Kind: faults.PowerLoss, Target: "broker-1"}), false},
		"another broker's full disk": {permittedPlan(faults.Fault{Kind: faults.DiskFull, Target: "broker-2"}), false},
		"the test of a service":      {ofService, false},
	} {
		if got := layersOf(c.plan, firstBroker, 0).Faults; got != c.want {
			t.Errorf("%s: FUSE is %v, want %v", name, got, c.want)
		}
	}
}

func TestAnEngineWithFUSEHasNoGap(t *testing.T) {
	g := groupWithDisk(permittedPlan(fullDisk, strictPowerLoss), "")
	if why := g.Can(fullDisk); why != "" {
		t.Errorf("a full disk is refused: %s", why)
	}
	if !g.UndoesDirectories(strictPowerLoss) {
		t.Error("a power loss with a model keeps the directories")
	}
	if gaps := g.DiskGaps(nil); len(gaps) > 0 {
		t.Errorf("the gaps are %v", gaps)
	}
}

func TestAnEngineWithoutFUSESaysWhatIsMissing(t *testing.T) {
	const cause = "it lacks the module"
	g := groupWithDisk(permittedPlan(fullDisk, strictPowerLoss), cause)
	if why := g.Can(fullDisk); why != cause {
		t.Errorf("a required fault is refused with %q, want %q", why, cause)
	}
	if g.UndoesDirectories(strictPowerLoss) {
		t.Error("a power loss claims to undo directories")
	}
	gaps := g.DiskGaps(nil)
	if len(gaps) != 1 || gaps[0].Name != ondisk.GapNoFaults {
		t.Fatalf("the gaps are %v", gaps)
	}
	if !strings.Contains(gaps[0].Reason, cause) {
		t.Errorf("the gap does not give the cause: %v", gaps[0])
	}
}

func TestAnOptionalDiskFaultIsMissedWithoutFUSE(t *testing.T) {
	optional := fullDisk
	optional.Maybe = true
	g := groupWithDisk(permittedPlan(optional), "it lacks the module")
	if why := g.Can(optional); why != "" {
		t.Errorf("it is refused, so the run cannot pass: %s", why)
	}
	if _, err := g.injectorOf(optional.Kind).Inject(t.Context(), optional, 1); !errors.Is(err, driver.ErrNoEffect) {
		t.Errorf("injecting it gives %v, want driver.ErrNoEffect", err)
	}
}

func TestARunFailsIfItsHolderExits(t *testing.T) {
	api, err := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: handlerTransport{func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, disksName+"/wait") {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, `{"StatusCode": 137}`)
	}}}))
	if err != nil {
		t.Fatal(err)
	}
	g := groupWithDisk(permittedPlan(fullDisk), "")
	g.engine = &Engine{api: api}
	g.disks.watchHolder()
	if len(g.exits) != 1 {
		t.Fatalf("%d exits are reported, want 1", len(g.exits))
	}
	if got := fmt.Sprint((<-g.exits).Err); !strings.Contains(got, "exited unexpectedly (signal: killed)") {
		t.Errorf("the error is %q", got)
	}
}
