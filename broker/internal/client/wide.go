package client

import (
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// controlAll pauses, resumes or empties a topic with several partitions, or one of its
// channels. It commits the request as a setting, which the leaders copy to every partition
// whatever happens to this node.
func (c *admin) controlAll(now step.Time, r *step.Request, verb uint8, fx *step.Effects) {
	name, value := c.Meta.ControlSetting(verb)
	x := &settingRequest{
		admin:   c,
		request: &step.Request{ID: r.ID, Kind: step.ReqSet, Topic: r.Topic, Channel: r.Channel, Setting: name},
		kind: settingKind{
			parse: func(settingTarget, []byte) ([]byte, error) { return value, nil },
			show:  func(settingTarget, []byte) any { return nil },
		},
	}
	x.propose(now, fx)
}

// buryAll proposes tombstones for a deleted topic or for its deleted channel with the given ID:
// one for each range of several partitions with consecutive IDs, to each group concerned.
func (c *admin) buryAll(t *state.Topic, channel uint32) {
	var e state.Tombstone
	var groups []uint32
	for number, x := range t.Placements {
		if !e.Covers(x.Partition, channel) {
			e, groups = t.TombstoneAround(number, channel), nil
		}
		if e.First < e.Last && !slices.Contains(groups, x.Group) {
			groups = append(groups, x.Group)
			c.bury(x.Group, e)
		}
	}
}

// buryStray does what buryAll does, for a partition of a deleted topic that is only noticed
// later. It proposes nothing unless the group has further partitions with that topic's name.
func (c *admin) buryStray(group uint32, p *state.Partition) {
	if c.Meta.Level >= state.Level2 && !c.buried[group].Covers(p.ID, 0) && c.Group(group).HasSibling(p) {
		c.bury(group, c.Meta.DeletedAround(p.ID))
	}
}

func (c *admin) bury(group uint32, e state.Tombstone) {
	if c.buried == nil {
		c.buried = map[uint32]state.Tombstone{}
	}
	c.buried[group] = e
	c.consensus.Propose(proposal.Proposal{Group: group, Kind: state.KindTombstone, Payload: e.Encode(), Essential: true})
}
