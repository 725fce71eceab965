package overload

import (
	"fmt"
	"slices"

	"pestle/sim/invariant"
)

const (
	// Soon is the time after the fall of the load from which the cluster must serve as before.
	Soon = 2 * second
	// HandOverWithin is the time in which the cluster must notice one slow node, and work around it.
	HandOverWithin = 8 * second
	// AnswerWithin is the time in which every publish gets a response. It exceeds the broker's
	// documented timeout of 5 s.
	AnswerWithin = 6 * second

	// LeastTurn is the fewest bytes that a topic sends in its turn, however small its messages are.
	LeastTurn = 8 << 10

	// served is the longest wait that still counts as being served under overload, without the time for other
	// messages. It is half of the broker's timeout.
	served = 2500 * millisecond
	// promptly is the longest wait after the overload.
	promptly = second
	// hops counts the queues that a publish can meet: to the leader, to a follower, and both ways back.
	hops = 4
	// jitter is the difference between two median latencies that chance explains.
	jitter = 10 * millisecond
)

// Publish is one publish and its outcome.
type Publish struct {
	Sent, Answered int64  // Answered is 0 until there is a response
	Failure        string // "" if it was acknowledged
}

// ServedWithin returns the longest latency of a topic that stays below its fair share. In each queue, a
// publish may wait for one turn, in which the bottleneck carries one message of every topic.
func ServedWithin(turnBytes, bytesPerSecond int64) int64 {
	return served + hops*turnBytes*second/bytesPerSecond
}

// CheckServed requires that every publish of a topic below its fair share was acknowledged in time.
func CheckServed(topic string, list []Publish, within int64) *invariant.Breach {
	if why := unserved(list, within); why != "" {
		return breach(invariant.OverloadFair, "topic %s stayed below its fair share, but %s", topic, why)
	}
	return nil
}

// CheckRecovered compares the publishes of a topic before an overload with those from Soon after it.
func CheckRecovered(topic string, before, after []Publish) *invariant.Breach {
	why := unserved(after, promptly)
	if was, is := median(before), median(after); why == "" && is > 2*was+jitter {
		why = fmt.Sprintf("its median latency is %d ms, and was %d ms before", is/millisecond, was/millisecond)
	}
	if why != "" {
		return breach(invariant.OverloadRecovery, "topic %s has not recovered %d s after the load fell: %s", topic, Soon/second, why)
	}
	return nil
}

// unserved describes the publishes that failed or took too long, or returns "" if there are none.
func unserved(list []Publish, within int64) string {
	failed := slices.DeleteFunc(slices.Clone(list), func(p Publish) bool { return p.Failure == "" })
	late := slices.DeleteFunc(slices.Clone(list), func(p Publish) bool { return p.Answered != 0 && p.Answered-p.Sent <= within })
	switch {
	case len(failed) > 0:
		return fmt.Sprintf("%d of its %d publishes failed, the first with: %s", len(failed), len(list), failed[0].Failure)
	case len(late) > 0:
		return fmt.Sprintf("%d of its %d publishes took more than %d ms (%s)", len(late), len(list), within/millisecond, Describe(list))
	}
	return ""
}

// latencies returns those of the acknowledged publishes, in ascending order.
func latencies(list []Publish) (sorted []int64) {
	for _, p := range list {
		if p.Answered != 0 && p.Failure == "" {
			sorted = append(sorted, p.Answered-p.Sent)
		}
	}
	slices.Sort(sorted)
	return sorted
}

func median(list []Publish) int64 {
	if sorted := latencies(list); len(sorted) > 0 {
		return sorted[len(sorted)/2]
	}
	return 0
}

// Describe summarizes the outcomes and latencies of publishes.
func Describe(list []Publish) string {
	sorted := latencies(list)
	text := fmt.Sprintf("%d of %d acknowledged", len(sorted), len(list))
	if len(sorted) > 0 {
		text += fmt.Sprintf(", median %d ms, slowest %d ms", median(list)/millisecond, sorted[len(sorted)-1]/millisecond)
	}
	return text
}
