package proposal

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/state"
	"pestle/broker/step"
)

// Probe measures the latency of one publish at a time in a group that this node leads.
type Probe struct {
	index   uint64 // Log index of the measured entry; 0 if the probe is idle.
	begun   int64  // Monotonic time of the append. The next two fields are monotonic times too.
	durable int64
	acked   int64
	applied bool // The entry was applied before it was durable on this node.
}

// Follow starts to measure the first publish among newly appended entries, unless a
// measurement is in progress.
func (p *Probe) Follow(now step.Time, entries []*pb.Entry) {
	if p.index != 0 {
		return
	}
	for _, e := range entries {
		if data := e.GetData(); len(data) > 0 && data[0] == state.KindPublish {
			*p = Probe{index: e.GetIndex(), begun: now.Mono}
			return
		}
	}
}

// Synced records that the leader's journal is durable up to the log index upTo.
func (p *Probe) Synced(now step.Time, upTo uint64, fx *step.Effects) {
	if p.index != 0 && p.durable == 0 && upTo >= p.index {
		p.durable = now.Mono
		fx.Measure(step.SegmentAppend, now.Mono-p.begun)
		if p.applied {
			*p = Probe{}
		}
	}
}

// Answered passes the probe a Raft message from a follower. If it is the first
// acknowledgement of the measured entry, the probe records the follower and network
// latencies. The took argument is the time that the follower spent on the append, in ns.
func (p *Probe) Answered(now step.Time, m *pb.Message, took int64, fx *step.Effects) {
	if p.index == 0 || m.GetType() != pb.MsgAppResp || m.GetReject() || m.GetIndex() < p.index {
		return
	}
	if p.acked == 0 {
		fx.Measure(step.SegmentFollower, took)
		fx.Measure(step.SegmentNetwork, now.Mono-p.begun-took)
	}
	p.acked = now.Mono
}

// Applied records that the entries up to an index are applied. The measurement ends once its entry is
// both applied and durable.
func (p *Probe) Applied(now step.Time, index uint64, fx *step.Effects) {
	if p.index == 0 || index < p.index || p.applied {
		return
	}
	fx.Measure(step.SegmentCommit, now.Mono-max(p.durable, p.acked))
	p.applied = true
	if p.durable != 0 {
		*p = Probe{}
	}
}
