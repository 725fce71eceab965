package figures

import (
	"fmt"

	"pestle/internal/format"
)

// This file compares the rate that the producers reached with the one that the scenario sets.

// leastOffered is the percentage of its rate that a workload must reach.
const leastOffered = 90

// Load is what the producers were to send in calm periods, and what they sent. It leaves out the time for
// which Pestle held them back.
type Load struct {
	Due     int64 `json:"due"`               // messages that became due
	Sent    int64 `json:"sent"`              // those that were sent
	Starved int64 `json:"starved,omitempty"` // those that were missed while a broker or a client lacked CPU
	Time    int64 `json:"time"`              // the length of the periods, in ns, on average over the producers
	Waited  int64 `json:"waited"`            // the time from the first try to the outcome, in ns, summed over the sent messages
}

// Add adds the load of other runs.
func (l *Load) Add(other Load) {
	l.Due += other.Due
	l.Sent += other.Sent
	l.Starved += other.Starved
	l.Time += other.Time
	l.Waited += other.Waited
}

// IsMissed reports whether the producers sent too little for the run to speak for the scenario's rate.
func (l Load) IsMissed() bool { return 100*l.Sent < leastOffered*l.Due }

func (l Load) lackedCPU() bool { return 2*l.Starved >= l.Due-l.Sent }

// Shortfall returns a clause with both rates and the cause, or "" unless the rate was missed.
func (l Load) Shortfall() string {
	if !l.IsMissed() {
		return ""
	}
	cause := fmt.Sprintf("an acknowledgement took %s on average, and workload.producers.pending limits the messages that wait for one", format.Span(l.Waited/max(1, l.Sent)))
	if l.lackedCPU() {
		cause = "the brokers or the clients waited for a CPU"
	}
	return fmt.Sprintf("the producers sent %s of the scenario's %s while no fault was active, because %s",
		describeRate(perSecond(l.Sent, l.Time)), describeRate(perSecond(l.Due, l.Time)), cause)
}

// Warning returns the shortfall with its remedy, or "" unless the rate was missed.
func (l Load) Warning() string {
	if !l.IsMissed() {
		return ""
	}
	return format.UpperFirst(l.Shortfall()) + "; " + l.Remedy() + "."
}

// Remedy says how to reach a rate that was missed.
func (l Load) Remedy() string {
	if l.lackedCPU() {
		return "use a larger or less loaded machine, or lower workload.producers.rate"
	}
	return "raise workload.producers.pending or workload.producers.count, or lower workload.producers.rate"
}
