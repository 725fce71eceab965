package driver

import (
	"time"

	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

// readReplicas reports what each replica of the workload's topic stores.
func (l *runner) readReplicas(members []systems.Node, channels []string) {
	result := run.Event{Kind: run.ReplicasRead}
	defer func() { l.post(func() { l.enqueue(result) }) }()
	reader, reads := l.system.(systems.ReplicaReader)
	if !reads {
		result.Text = "Pestle cannot read the replicas of this system"
		return
	}
	ctx, cancel := wait.WithTimeout(l.ctx, time.Duration(run.ReadReplicasWithin))
	defer cancel()
	contents, err := reader.ReadReplicas(ctx, members, l.Plan.Workload.Topic, channels)
	if err != nil {
		result.Text = err.Error()
	}
	for _, c := range contents {
		replica := run.Replica{Node: c.Node, Channel: c.Channel, Part: c.Part, Unread: c.Unread}
		for _, m := range c.Messages {
			if m.ID != "" {
				replica.IDs = append(replica.IDs, m.ID)
			}
		}
		result.Replicas = append(result.Replicas, replica)
	}
}

// moveLeader asks the system once to make a broker the leader. A failure shows in the next status poll.
func (l *runner) moveLeader(to systems.Node) {
	defer l.post(func() { l.enqueue(run.Event{Kind: run.LeaderMoved}) })
	mover, moves := l.system.(systems.LeaderMover)
	if !moves {
		return
	}
	ctx, cancel := wait.WithTimeout(l.ctx, attemptWithin)
	defer cancel()
	_ = mover.MoveLeader(ctx, to, l.Plan.Workload.Topic, l.Plan.Workload.Channels())
}
