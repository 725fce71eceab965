package consensus

import (
	"encoding/binary"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/state"
	"pestle/broker/step"
)

// survey holds the other nodes' latest responses to cluster.AskProgress.
type survey struct {
	askedAt   uint64 // Tick of the last request.
	responses map[uint64]surveyResponse
}

type surveyResponse struct {
	step.Progress
	askedAt uint64 // Tick of the request that it answers.
}

// Survey asks the other members for their progress, at most once in a tick. It returns this node's
// progress, followed by the responses to the requests that were sent after the given tick.
func (c *Consensus) Survey(after uint64) []step.Progress {
	reports := []step.Progress{c.progress()}
	due := c.survey.askedAt != c.Ticks
	c.survey.askedAt = c.Ticks
	for _, m := range c.Meta.Members {
		hasLeft := m.Retired && !c.Leaving(m.ID)
		if m.ID == c.Config.Node || hasLeft {
			continue
		}
		if due {
			c.peers.Send(m.ID, cluster.AskProgress, codec.AppendUint(binary.LittleEndian.AppendUint64(nil, c.Config.Salt), c.Ticks))
		}
		if r := c.survey.responses[m.ID]; r.askedAt > after {
			reports = append(reports, r.Progress)
		}
	}
	return reports
}

func (c *Consensus) progress() step.Progress {
	p := step.Progress{
		Node: c.Config.Node, Full: c.writer.Why != "",
		Usable: c.Stopping == step.Serving && !c.peers.Withdrawn() && c.Quarantine == "" && c.Hangs() == 0,
	}
	for _, m := range c.Meta.Members {
		if !m.Retired && !c.peers.Reachable(m.ID) {
			p.Silent = append(p.Silent, m.ID)
		}
	}
	for _, s := range c.Replicas {
		var g step.GroupProgress
		if s.Group != nil {
			st := s.Group.Status()
			g.Term, g.Commit = st.Term, st.Commit
		}
		if s.Serving != 0 && s.IsWhole() {
			g.Applied = s.Applied
		}
		if s.Leads && s.Quorum.State != step.ReadOnly {
			g.Voters = slices.Clone(s.Log.Conf.Voters)
		}
		p.Groups = append(p.Groups, g)
	}
	return p
}

// receiveSurvey handles a cluster.AskProgress or a cluster.Progress.
func (c *Consensus) receiveSurvey(from uint64, kind byte, body []byte) error {
	d := codec.Decoder{In: body}
	life, tick := d.Fixed64(), d.Uint()
	if d.Err != nil {
		return d.Err
	}
	if kind == cluster.AskProgress {
		c.peers.Send(from, cluster.Progress, appendProgress(codec.AppendUint(binary.LittleEndian.AppendUint64(nil, life), tick), c.progress()))
		return nil
	}
	p := decodeProgress(from, &d)
	if d.Err == nil && life == c.Config.Salt && tick <= c.Ticks && tick >= c.survey.responses[from].askedAt && c.Meta.Member(from) != nil {
		if c.survey.responses == nil {
			c.survey.responses = map[uint64]surveyResponse{}
		}
		c.survey.responses[from] = surveyResponse{p, tick}
	}
	return d.Err
}

// appendProgress appends these uvarints: flags, 1 for Usable and 2 for Full · the silent nodes ·
// the number of groups · for each group, its term, commit index, applied index and voters. A list
// of nodes starts with its length. Later releases may add fields at the end.
func appendProgress(dst []byte, p step.Progress) []byte {
	dst = appendNodes(codec.AppendUint(dst, codec.Bit(p.Usable)|codec.Bit(p.Full)<<1), p.Silent)
	dst = codec.AppendUint(dst, uint64(len(p.Groups)))
	for _, g := range p.Groups {
		dst = appendNodes(codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, g.Term), g.Commit), g.Applied), g.Voters)
	}
	return dst
}

func decodeProgress(node uint64, d *codec.Decoder) step.Progress {
	flags := d.Uint()
	p := step.Progress{Node: node, Usable: flags&1 != 0, Full: flags&2 != 0, Silent: decodeNodes(d)}
	for range min(d.Count(4), state.MaxGroups+1) {
		p.Groups = append(p.Groups, step.GroupProgress{Term: d.Uint(), Commit: d.Uint(), Applied: d.Uint(), Voters: decodeNodes(d)})
	}
	return p
}

func appendNodes(dst []byte, nodes []uint64) []byte {
	dst = codec.AppendUint(dst, uint64(len(nodes)))
	for _, id := range nodes {
		dst = codec.AppendUint(dst, id)
	}
	return dst
}

func decodeNodes(d *codec.Decoder) (nodes []uint64) {
	for range d.Count(1) {
		nodes = append(nodes, d.Uint())
	}
	return nodes
}
