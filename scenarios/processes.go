//det:ring0

package scenarios

import (
	"strconv"

	"pestle/faults"
	"pestle/history"
)

// Process identifies one process of a run, across all its restarts.
type Process = faults.Process

// Cast lists the processes of a plan: the brokers by number, with the spares last, then the
// consumers, the producers, the other services that get faults, and the instances of the application,
// with its spares last.
func Cast(plan Plan) []Process { return append(plan.harnessCast(), plan.service().Instances()...) }

// harnessCast is Cast without the instances of the application.
func (p Plan) harnessCast() []Process {
	var list []Process
	size := p.Target.Size()
	for n := 1; n <= size+p.spares(); n++ {
		list = append(list, Process{Name: BrokerName(n), Role: faults.Broker, Number: n, Spare: n > size})
	}
	for _, c := range p.Workload.Consumers {
		list = append(list, Process{Name: c.Name, Role: faults.Consumer})
	}
	for _, producer := range p.Workload.Producers {
		list = append(list, Process{Name: producer.Name, Role: faults.Producer})
	}
	for _, name := range p.Compose.processes() {
		list = append(list, Process{Name: name, Role: faults.Service, Store: true})
	}
	return list
}

// BrokerName returns the name of broker n, counting from 1.
func BrokerName(n int) string { return string(faults.Broker) + "-" + strconv.Itoa(n) }

// Harness is the source name of the history events that the harness itself records.
const Harness = history.Harness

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
