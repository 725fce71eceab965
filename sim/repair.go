package sim

import (
	"pestle/broker/step"
	"pestle/run"
	"pestle/sim/internal/network"
)

// This file has what the run needs for the repair of a stale broker.

// countReceived tells the run how many bytes a broker has received under each fault that meters them.
func (w *world) countReceived(to network.Host, bytes int) {
	for _, f := range w.active {
		if !f.MetersRepair() || w.process(f.Target).host != to {
			continue
		}
		w.received[f.Ref] += int64(bytes)
		w.notifyMachine(run.Event{Kind: run.Received, Ref: f.Ref, Bytes: w.received[f.Ref]})
	}
}

// moveLeader carries out the effect run.MoveLeader. The run asks again if the request fails.
func (w *world) moveLeader(now int64, to *broker) {
	w.sendRequest(now, w.process(to.name), step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: to.number})
	w.notifyMachine(run.Event{Kind: run.LeaderMoved})
}
