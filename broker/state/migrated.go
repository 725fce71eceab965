package state

// KindMigrated is the kind of entry that stands for an entry of release 0.1.0 about an
// ephemeral channel. Only the migration writes it, for entries that a node of a cluster
// had stored without knowing that they were committed. Another node may have applied the
// same entry before it migrated, so both must reach the same state, and no other kind has
// the same effect:
//
//   - In the metadata group, the entry uses up one channel ID. Its payload is only the
//     version. KindChannelCreate would use up two IDs for an ephemeral channel.
//   - In a data group, the payload is a ChannelClose. Unlike KindChannelClose, it allows a
//     later entry to open the channel again.
const KindMigrated = 31

// applyMigrated applies a KindMigrated entry of a data group.
func (g *Group) applyMigrated(payload []byte) (Applied, error) {
	e, err := decodeChannelClose(payload)
	if err != nil {
		return Applied{}, err
	}
	ended := g.ended
	g.ended = nil
	done := g.closeChannel(e)
	g.ended, done.Ended = ended, Deletion{}
	if p := done.Partition; p != nil {
		p.openedUpTo = 0
	}
	return done, nil
}
