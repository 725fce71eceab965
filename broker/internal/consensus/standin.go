package consensus

import "slices"

// A follower with a full disk may lack messages that were committed with the help of a voter that is now down. No
// new leader can drop those, and the follower must store them before any entry that frees space. It then stands in
// for that voter, and uses all that is left of its disk.

// standInTicks is how long a follower waits before it stands in. The voter may only be starting.
const standInTicks = 2 * needTicks

// watchAbsentVoters runs on every tick.
func (c *Consensus) watchAbsentVoters(s *Replica) {
	if c.writer.Why == "" || !c.replacesAbsentVoter(s) {
		s.neededFor = 0
		return
	}
	s.neededFor++
}

// standsIn reports whether this node may lengthen its journal file for the group's messages.
func (s *Replica) standsIn() bool { return s.neededFor >= standInTicks }

// replacesAbsentVoter reports whether a voter is unreachable, and the leader may have no majority without this node.
func (c *Consensus) replacesAbsentVoter(s *Replica) bool {
	voters := s.Log.Conf.Voters
	absent, able := 0, 0
	for _, id := range voters {
		switch {
		case !c.peers.Reachable(id):
			absent++
		case id == s.Lead || !c.peers.IsFull(id):
			able++
		}
	}
	return absent > 0 && 2*able <= len(voters) && slices.Contains(voters, c.Config.Node)
}
