// Package figures measures what the clients of a run went through: outages, latency, throughput, and
// the messages that were duplicated or given up. A Meter reads the history once. Its memory depends on
// the open messages, the faults and the gaps in the producers' numbering. It never judges a figure.
//
//	meter := figures.NewMeter(figures.Config{Brokers: 3, Tries: 4})
//	for i := range events {
//		meter.Observe(&events[i])
//	}
//	run, outages := meter.Result()
//
// # Counted time
//
// A wait has a whole length and a counted one, which a policy judges. The counted length leaves out
// the time in which nobody could have served the producer:
//
//   - No majority of the brokers was up, unimpaired and connected. A broker is up from the moment that
//     Pestle starts or resumes it, so a slow restart counts.
//   - A fault was on the producer, or on its link to a broker of such a majority.
//   - The producer backed off after a try that had ended in such time, and the brokers were ready.
//
// Neither length includes the time for which a producer had nothing to send, beyond its usual interval.
//
// # Latency
//
// A latency begins when the message was due. A message that a producer missed meanwhile counts as if
// it had been sent together with the late one.
package figures

import "slices"

// GivenUp is the latency of a message that was given up. It is slower than any other, and it is the
// largest integer that every reader of JSON keeps exact.
const GivenUp = 1<<53 - 1

// Figures is what the clients of one run, or of several, went through. Times are in nanoseconds.
type Figures struct {
	Acked      int64 `json:"acked"`               // messages that were acknowledged
	Sending    int64 `json:"sending"`             // time from the first try to the last acknowledgement; the throughput is acked divided by it
	Lost       int64 `json:"lost"`                // acknowledged messages that were lost, on however many channels
	LostMore   bool  `json:"lost_more,omitempty"` // whether lost is a lower bound: no-data-loss is inconclusive, omits violations, or found a vanished topic or channel
	Duplicated int64 `json:"duplicated"`          // messages that the consumers of one channel finished more than once
	Abandoned  int64 `json:"abandoned"`           // messages that their producer gave up

	Latency     Latency `json:"latency"`      // of all messages
	UnderFaults Latency `json:"under_faults"` // of the messages that met a fault, without the time in which nobody could have served them; a policy's latency limits its p99

	Outage   *Outage `json:"outage,omitempty"`   // the one with the longest whole wait; nil if no producer sent after a fault
	Recovery *Outage `json:"recovery,omitempty"` // the one with the longest counted wait, which a policy's recovery limits

	Load    Load     `json:"load,omitzero"`     // the rate that the producers reached; missing unless the scenario sets one
	Timings []Timing `json:"timings,omitempty"` // the times that a policy can limit in each scope; only a single run has them
}

// Latency describes the times from the moment at which some messages were due to their acknowledgement.
type Latency struct {
	Messages int64 `json:"messages"`         // number of messages, including those that were given up
	Missed   int64 `json:"missed,omitempty"` // number of further messages that were due but never sent; they count as if they had left with the next one that was
	GivenUp  int64 `json:"given_up"`         // number of those that were given up, which count as slower than all others
	P50      int64 `json:"p50"`              // the median in ns; for several runs, the median of their medians
	P99      int64 `json:"p99"`              // the 99th percentile in ns, or 9007199254740991 if that message was given up; for several runs, the highest
	Slowest  int64 `json:"slowest"`          // the longest time of a message that was acknowledged, in ns
}

// Outage is a time after the start of a fault for which one producer had no acknowledgement, or one channel no delivery.
type Outage struct {
	Fault    int    `json:"fault"`             // the fault's number in the plan
	Kind     string `json:"kind"`              // the fault's kind
	Target   string `json:"target"`            // the process that the fault hit first
	Producer string `json:"producer"`          // the producer that waited; empty for a channel
	Channel  string `json:"channel,omitempty"` // the channel that waited; only in timings
	Episode  int    `json:"episode,omitempty"` // the number of the fault's episode
	Wait     int64  `json:"wait"`              // the whole wait, in ns
	Counted  int64  `json:"counted"`           // the wait without the time in which nobody could have served the producer, in ns
	Unended  bool   `json:"unended,omitempty"` // whether the producer still waited when the run ended
}

// PerSecond returns the throughput, in acknowledged messages per second.
func (f Figures) PerSecond() float64 { return perSecond(f.Acked, f.Sending) }

func perSecond(messages, ns int64) float64 {
	if ns <= 0 {
		return 0
	}
	return float64(messages) * 1e9 / float64(ns)
}

// Sum returns the figures of several runs: the totals of their messages, and their worst times. It
// returns nil for no runs.
func Sum(runs []Figures) *Figures {
	if len(runs) == 0 {
		return nil
	}
	var sum Figures
	var all, underFaults []Latency
	for _, f := range runs {
		sum.Acked += f.Acked
		sum.Sending += f.Sending
		sum.Lost += f.Lost
		sum.LostMore = sum.LostMore || f.LostMore
		sum.Duplicated += f.Duplicated
		sum.Abandoned += f.Abandoned
		sum.Load.Add(f.Load)
		sum.keepLongest(f.Outage)
		sum.keepLongest(f.Recovery)
		all = append(all, f.Latency)
		underFaults = append(underFaults, f.UnderFaults)
	}
	sum.Latency, sum.UnderFaults = sumLatencies(all), sumLatencies(underFaults)
	return &sum
}

// keepLongest takes an outage, which may be nil, if it is the longest so far by either length.
func (f *Figures) keepLongest(o *Outage) {
	if o == nil {
		return
	}
	if f.Outage == nil || o.Wait > f.Outage.Wait {
		f.Outage = new(*o)
	}
	if f.Recovery == nil || o.Counted > f.Recovery.Counted {
		f.Recovery = new(*o)
	}
}

func sumLatencies(runs []Latency) (sum Latency) {
	var medians []int64
	for _, l := range runs {
		if l.Messages == 0 {
			continue
		}
		sum.Messages += l.Messages
		sum.Missed += l.Missed
		sum.GivenUp += l.GivenUp
		sum.P99 = max(sum.P99, l.P99)
		sum.Slowest = max(sum.Slowest, l.Slowest)
		medians = append(medians, l.P50)
	}
	if medians != nil {
		slices.Sort(medians)
		sum.P50 = medians[len(medians)/2]
	}
	return sum
}
