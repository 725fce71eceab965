package backup

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/newjournal"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Restoration writes, from a backup, the journal of one initial member of a new cluster.
type Restoration struct {
	contents *Contents
	journal  newjournal.Writer
}

// Restoration prepares to restore the backup. Of cfg, it uses the node ID, the cluster, the
// initial feature level, the file size and the salt, which must be random.
func (c *Contents) Restoration(cfg step.Config) (*Restoration, error) {
	cfg = cfg.WithDefaults()
	meta := *c.shared.Meta
	if meta.Level = cmp.Or(cfg.InitialLevel, state.MaxLevel); meta.Level < c.level() {
		return nil, fmt.Errorf("the backup needs feature level %d, so it cannot start a cluster at level %d", c.level(), meta.Level)
	}
	for _, m := range cfg.Cluster {
		meta.AddMember(m.ID, m.Address)
	}

	// The cluster's ID is derived from everything that its initial members must agree on.
	// Nodes with different IDs ignore each other, so a restored node talks neither to the
	// old cluster nor to a node that has another backup or none.
	name := append(slices.Clone(c.digest), meta.Level)
	var voters []uint64
	for _, m := range meta.Members {
		name, voters = codec.AppendWord(codec.AppendUint(name, m.ID), m.Address), append(voters, m.ID)
	}
	sum := sha256.Sum256(name)
	id := cluster.Identity{Node: cfg.Node, Instance: max(cfg.Salt, 1), Cluster: max(binary.LittleEndian.Uint64(sum[:]), 1), Born: len(voters) == 1}
	if meta.Level > state.Level1 {
		id.Level = meta.Level
	}

	// The time since the backup counts as downtime, so deferred messages keep their due times.
	taken := slices.Max(c.walls)
	w := newjournal.Writer{
		FirstFile: 1, FileSize: cfg.FileSize, Salt: cfg.Salt, Identity: id.Record(), Stamps: c.walls, LogTime: taken, WallTime: taken,
		Checkpoints: consensus.InitialRecords(0, voters, id.Cluster, meta.Checkpoint()),
	}
	groups := c.shared.Groups
	if meta.Level >= state.Level5 {
		groups = c.shared.WithFreshOffsets(c.knownUpTo())
	}
	for i, g := range groups {
		w.Checkpoints = append(w.Checkpoints, consensus.InitialRecords(uint32(i+1), voters, id.Cluster, g.Checkpoint())...)
	}
	return &Restoration{c, w}, nil
}

// knownUpTo returns, for each data group, the log time from which the backup may lack its messages.
func (c *Contents) knownUpTo() (times []int64) {
	for i, g := range c.shared.Groups {
		at := cmp.Or(g.LogTime, c.walls[i])
		if c.origin.LastWrite != 0 { // the group's clock has gone on since the nodes stopped
			at -= max(0, c.walls[i]-c.origin.LastWrite)
		}
		times = append(times, max(0, at))
	}
	return times
}

// Size returns about how many bytes the journal takes.
func (r *Restoration) Size() int64 {
	return newjournal.Size(r.journal.Checkpoints, r.contents.Summary().Messages, r.contents.bodies, r.journal.FileSize)
}

// Run reads the backup a second time and writes the journal. The writes are in ascending
// order of their positions, without gaps. After an error, the journal must not be used.
func (r *Restoration) Run(backup io.Reader, write func(at journal.Position, data []byte) error, progress Progress) error {
	w := &r.journal
	done, total := int64(0), r.contents.Summary().Messages
	w.Write = write
	w.Copied = func(n int) {
		done += int64(n)
		progress(done, total)
	}
	if err := w.StartFile(); err != nil {
		return err
	}
	if err := r.copyMessages(backup); err != nil {
		return err
	}
	if err := w.StartFile(); err != nil {
		return err
	}
	return w.Finish()
}

func (r *Restoration) copyMessages(backup io.Reader) error {
	in, err := newReader(backup)
	if err != nil {
		return err
	}
	var list []state.Copy
	for {
		x, err := in.next()
		switch {
		case err != nil:
			return err
		case x.kind == kindTrailer && !bytes.Equal(x.payload, r.contents.digest):
			return errors.New("the backup changed while it was being restored")
		case x.kind == kindTrailer:
			return nil
		case x.kind != kindMessages:
			continue
		}
		var p *state.Partition
		if p, list, err = r.contents.decodeMessages(x, list[:0]); err != nil {
			return x.damaged("%v", err)
		}
		for _, m := range list {
			if p == nil || !p.Needs(m.Offset) {
				continue // its topic or channel was deleted during the backup, or is ephemeral
			}
			if err := r.journal.Add(x.group, p.ID, m); err != nil {
				return err
			}
		}
	}
}
