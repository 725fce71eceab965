package trials

// This file sends the warm-up's inputs to a Compose project. Its services are all cold at once, and share
// one machine. Inputs that pile up there can exhaust a pool before any fault.

// acceptWithin is the time after which an input that is not accepted no longer holds up the next one.
const acceptWithin = 30 * second

// oneByOne returns the task that sends each input after the effect of the previous one, until warm
// reports true. An effect is awaited only for a while, because a consumer that subscribes late misses
// the first inputs. Those waits add up to half the warm-up's limit.
func (tr *traffic) oneByOne(warm func() bool) task {
	effectWithin := tr.plan.Phases.WarmUpWithin / (2 * max(tr.plan.Phases.WarmUpAcks, fewestTries))
	var awaited int
	var sentAt int64
	return func() bool {
		if warm() {
			for range tr.plan.Workload.Producers {
				tr.send(0)
			}
			return true
		}
		limit := effectWithin
		if tr.inputs.NewestAccepted < awaited {
			limit = max(limit, acceptWithin)
		}
		isDone := min(tr.inputs.NewestDone, tr.inputs.NewestAccepted) >= awaited
		if isDone || tr.world.Reached(sentAt+limit) {
			awaited = max(awaited, tr.inputs.Sent) + 1
			sentAt = tr.world.Now()
			tr.send(1)
			tr.world.Reached(sentAt + effectWithin)
		}
		return false
	}
}

// fewestTries is the number of inputs for which the first half of a warm-up always has time.
const fewestTries = 10
