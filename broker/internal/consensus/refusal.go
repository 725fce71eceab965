package consensus

import (
	"encoding/binary"
	"errors"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// FullText explains to a client why a publish was refused for lack of disk space.
func (c *Consensus) FullText() string {
	if c.writer.Why == "" {
		return "the journals of other nodes are full, and without them there is no majority"
	}
	return "the journal is full and its next file cannot be made: " + c.writer.Why
}

func (c *Consensus) fullRefusal() proposal.Refusal {
	return proposal.Refusal{Cause: proposal.CauseDiskFull, Text: c.FullText()}
}

// notifyRefused notifies a proposal's waiters, and the layer above, that the proposal will
// never be committed.
func (c *Consensus) notifyRefused(p *proposal.Proposal, why proposal.Refusal, fx *step.Effects) {
	c.Progressed()
	for _, w := range p.Waiting {
		if p.Kind == state.KindPublish && why.Cause != proposal.CauseBusy {
			fx.Point(step.PointPublishRefusedFull)
		}
		w.Part().Cause = why.Cause
		w.Failed(why.Text, fx)
	}
	c.above.Refused(p.Kind, why, fx)
}

// sendTaken responds to the sender of a forwarded proposal. The refusal is zero if the proposal
// was accepted.
func (c *Consensus) sendTaken(s *Replica, from stream, seq uint64, why proposal.Refusal) {
	body := codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), s.Serving), seq)
	kind, body := byte(cluster.Taken), binary.LittleEndian.AppendUint64(body, from.incarnation)
	if why.Text != "" {
		kind, body = cluster.Refused, append(body, byte(why.Cause))
	}
	c.peers.Send(from.node, kind, append(body, why.Text...))
}

// receiveTaken handles an item that sendTaken sent.
func (c *Consensus) receiveTaken(kind byte, group uint32, d *codec.Decoder, fx *step.Effects) {
	term, seq, life := d.Uint(), d.Uint(), d.Fixed64()
	var why proposal.Refusal
	if kind == cluster.Refused {
		why.Cause = proposal.Cause(d.Byte())
	}
	why.Text = string(d.In)
	if (kind == cluster.Refused) != (why.Text != "") {
		d.Fail(errors.New("a refusal must have a text, and an acceptance none"))
	}
	if d.Err == nil && life == c.Config.Salt {
		c.handleForwardResponse(c.Replica(group), term, seq, why, fx)
	}
}
