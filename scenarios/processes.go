//det:ring0

package scenarios

import (
	"slices"
	"strconv"

	"pestle/faults"
)

// Process identifies one process of a run, across all its restarts.
type Process struct {
	Name   string
	Role   faults.Role
	Number int  // Node ID of a broker or number of an application's instance, from 1; 0 for clients.
	Spare  bool // Whether this is a spare broker or instance, which joins during the run.

	Service string // Name of an entry of application.processes; "" for application.command and the other roles.
	Store   bool   // Whether the process handles no inputs and stops last: a store of the application, or another service.
}

// Cast lists the processes of a plan: the brokers by number, with the spares last, then the
// consumers, the producers, the other services that get faults, and the instances of the application,
// with its spares last.
func Cast(plan Plan) []Process {
	var list []Process
	size := plan.Target.Size()
	for n := 1; n <= size+plan.spares(); n++ {
		list = append(list, Process{Name: BrokerName(n), Role: faults.Broker, Number: n, Spare: n > size})
	}
	for _, c := range plan.Workload.Consumers {
		list = append(list, Process{Name: c.Name, Role: faults.Consumer})
	}
	for _, p := range plan.Workload.Producers {
		list = append(list, Process{Name: p.Name, Role: faults.Producer})
	}
	for _, name := range plan.Compose.processes() {
		list = append(list, Process{Name: name, Role: faults.Service, Store: true})
	}
	return slices.Concat(list, plan.Workload.Application.cast(), plan.spareInstances())
}

// BrokerName returns the name of broker n, counting from 1.
func BrokerName(n int) string { return string(faults.Broker) + "-" + strconv.Itoa(n) }

// Harness is the source name of the history events that the harness itself records.
const Harness = "harness"

// Streams returns the names of a run's history streams: one for the harness, and one for
// each producer and consumer.
func Streams(plan Plan) []string {
	names := []string{Harness}
	for _, p := range Cast(plan) {
		if p.Role == faults.Producer || p.Role == faults.Consumer {
			names = append(names, p.Name)
		}
	}
	return names
}
