package placement

import (
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

var (
	broker   = scenarios.Process{Name: "broker-1", Role: faults.Broker, Number: 1}
	producer = scenarios.Process{Name: "producer-1", Role: faults.Producer}
)

func planOf(kind string, list ...faults.Fault) scenarios.Plan {
	return scenarios.Plan{Target: scenarios.Target{Kind: kind}, Faults: list}
}

func TestAClientGetsWhatItsFaultsNeed(t *testing.T) {
	for name, c := range map[string]struct {
		fault faults.Fault
		want  Place
	}{
		"its kill":                       {faults.Fault{Kind: faults.Kill, Target: "producer-1"}, Shared},
		"a broker's power loss":          {faults.Fault{Kind: faults.PowerLoss, Target: "broker-1"}, Shared},
		"a partition of the brokers":     {faults.Fault{Kind: faults.Partition, Shape: faults.Isolate, Among: faults.Broker, Target: faults.Leader}, Shared},
		"latency between two brokers":    {faults.Fault{Kind: faults.Latency, Target: "broker-1", Peer: "broker-2"}, Shared},
		"the silence of another client":  {faults.Fault{Kind: faults.Silence, Target: "producer-2"}, Shared},
		"another client's slow CPU":      {faults.Fault{Kind: faults.CPUSlow, Target: "producer-2"}, Shared},
		"its silence":                    {faults.Fault{Kind: faults.Silence, Target: "producer-1"}, WithAgent},
		"the silence of the leader":      {faults.Fault{Kind: faults.Silence, Target: faults.Leader}, WithAgent},
		"latency on its link":            {faults.Fault{Kind: faults.Latency, Target: "broker-1", Peer: "producer-1"}, WithAgent},
		"the isolation of a broker":      {faults.Fault{Kind: faults.Partition, Shape: faults.Isolate, Target: "broker-1"}, WithAgent},
		"a partition of all into halves": {faults.Fault{Kind: faults.Partition, Shape: faults.Halves, Target: "producer-2"}, WithAgent},
		"its slow CPU":                   {faults.Fault{Kind: faults.CPUSlow, Target: "producer-1"}, Alone},
		"its lack of memory":             {faults.Fault{Kind: faults.OutOfMemory, Target: "producer-1"}, Alone},
	} {
		if got := Of(planOf("redis", c.fault), producer); got != c.want {
			t.Errorf("%s: place %d, want %d", name, got, c.want)
		}
	}
}

func TestOnlyPestlesBrokerRunsBesideItsAgent(t *testing.T) {
	inProject := planOf("pestle")
	inProject.Compose = &scenarios.Compose{}
	for name, c := range map[string]struct {
		plan scenarios.Plan
		want Place
	}{
		"Pestle's broker":            {planOf("pestle"), WithAgent},
		"with a slow CPU as leader":  {planOf("pestle", faults.Fault{Kind: faults.CPUSlow, Target: faults.Leader}), Alone},
		"in an image of the project": {inProject, Alone},
		"another system":             {planOf("redis"), Alone},
	} {
		if got := Of(c.plan, broker); got != c.want {
			t.Errorf("%s: place %d, want %d", name, got, c.want)
		}
	}
}

func TestTheTestOfAServiceKeepsItsPods(t *testing.T) {
	plan := planOf("redis")
	plan.Workload.Application = &scenarios.Application{}
	if got := Of(plan, producer); got != Alone {
		t.Errorf("place %d, want %d", got, Alone)
	}
}

func TestAClientInTheUsersImageHasItsOwnContainer(t *testing.T) {
	plan := planOf("kafka")
	plan.Workload.Program = &scenarios.ClientProgram{Image: "own-client"}
	if got := Of(plan, producer); got != Alone {
		t.Errorf("place %d, want %d", got, Alone)
	}
}
