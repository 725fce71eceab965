package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The cluster's feature level (state.Level) is raised in two phases, so that a node that is
// rolled back to an older release at any moment never meets data that it cannot read:
//
//  1. Each node prepares: it records the new level in its identity, in a form that older
//     releases refuse at startup. One node prepares on request, and every other node does so
//     when it sees in a frame that a peer has.
//  2. Once every member is durably prepared, the leader of group 0 commits the new level.
//     Only then does any node write or send the new formats.
//
// There is no coordinator, so the upgrade continues by itself after any crash. A node that
// was rolled back before it prepared keeps working, and holds up the second phase.

// Levels holds the feature levels that a node announces in each of its frames.
type Levels struct {
	Supported state.Level // The highest level that the node's release supports.
	Prepared  state.Level // The level whose formats the node has durably agreed to accept.
	Active    state.Level // The cluster's level according to the node's metadata.
}

// flags returns the levels as bits 8 to 31 of a frame's flags.
func (l Levels) flags() uint64 {
	return uint64(l.Supported)<<8 | uint64(l.Prepared)<<16 | uint64(l.Active)<<24
}

func levelsOf(flags uint64) Levels {
	return Levels{Supported: state.Level(flags >> 8), Prepared: state.Level(flags >> 16), Active: state.Level(flags >> 24)}
}

// release is what a node has last heard about a peer's software.
type release struct {
	Levels
	advertisement
	access    AccessReport
	version   string
	described bool   // The peer has sent its version.
	begun     bool   // The peer knows that the cluster has started.
	heard     uint64 // Tick of the peer's last frame.
	heardAt   int64  // Monotonic time of that frame.
	warned    bool   // It has been logged that the peer is incompatible.
}

// levelState is the part of Peers that deals with feature levels.
type levelState struct {
	releases      map[uint64]release // By node ID.
	prepareBatch  uint64             // Journal batch that records Identity.Level; 0 if it was recovered.
	preparedSoFar state.Level        // The level to report as prepared while prepareBatch is not yet durable.
	announced     Levels             // This node's levels in its last announcement.
	announcedAt   uint64             // Tick of the last announcement.
	own           advertisement
}

const (
	announceTicks  = 40                // Ticks between a node's announcements of its version and levels.
	reachableTicks = 3 * announceTicks // Ticks of silence after which a peer counts as unreachable.
	maxVersion     = 64                // Maximum length of an announced version, in bytes.
)

// Supported returns the highest feature level that this node supports.
func (p *Peers) Supported() state.Level {
	return min(cmp.Or(p.Config.MaxLevel, state.MaxLevel), state.MaxLevel)
}

// initialLevel returns the level at which a new cluster should start.
func (p *Peers) initialLevel() state.Level {
	return min(cmp.Or(p.Config.InitialLevel, state.MaxLevel), p.Supported())
}

// levels returns this node's own levels.
func (p *Peers) levels() Levels {
	l := Levels{Supported: p.Supported(), Prepared: p.Identity.Level, Active: p.Meta.Level}
	if !p.writer.IsDurable(p.prepareBatch) {
		l.Prepared = p.preparedSoFar
	}
	return l
}

// Prepare records that this node's journal may hold the formats of the given level from now
// on. It returns false if the journal has no room for the record yet.
func (p *Peers) Prepare(level state.Level, fx *step.Effects) bool {
	if level <= max(p.Identity.Level, state.Level1) {
		return true
	}
	next := p.Identity
	next.Level = level
	batch := p.writer.Batch
	if !p.writer.PutUrgent(next.Record()) {
		return false
	}
	p.preparedSoFar = p.levels().Prepared
	p.Identity.Level, p.prepareBatch = level, batch
	fx.Info("preparing for a new feature level; older releases will refuse this data directory", step.Int("level", level))
	return true
}

// startAlone sets the feature level of a new single-node cluster at once, because there are
// no peers to agree with.
func (p *Peers) startAlone() {
	if level := p.initialLevel(); level > state.Level1 {
		p.Identity.Level, p.Meta.Level = level, level
	}
}

// prepareFounder starts to raise a new cluster's feature level to the configured initial
// one. It is called when this node has met enough peers to be bootstrapped. It does nothing
// if a peer runs an older release, or if the cluster has already started: then only the
// operator raises the level. It returns false if it must be called again.
func (p *Peers) prepareFounder(fx *step.Effects) bool {
	level := p.initialLevel()
	for _, m := range p.Config.Cluster {
		r, heard := p.releases[m.ID]
		if p.Config.Join || r.begun {
			return true
		}
		if heard {
			level = min(level, r.Supported)
		}
	}
	return p.Prepare(level, fx)
}

// acceptLevels records the feature levels in a peer's frame. If the peer has prepared for
// an upgrade to a higher level, this node prepares too. It reports whether the frame may be
// processed.
func (p *Peers) acceptLevels(f Frame, fx *step.Effects) bool {
	if known, met := p.Identity.Known[f.From]; met && known.instance != f.Instance {
		return true // The sender is not the member that it claims to be, and recordInstance rejects it.
	}
	if p.releases == nil {
		p.releases = map[uint64]release{}
	}
	r := p.releases[f.From]
	if r.Supported != f.Levels.Supported {
		r = release{} // The peer was restarted with another release.
	}
	r.Levels, r.begun, r.heard = f.Levels, f.Begun, p.Ticks
	r.heardAt = p.Now.Mono
	problem, advice := p.incompatibility(f.From, r.Levels)
	if problem != "" && !r.warned {
		fx.Error("ignoring a peer because of its feature level", step.Int("peer", f.From), step.String("reason", problem), step.Advice(advice))
	}
	r.warned = problem != ""
	p.releases[f.From] = r
	if problem != "" {
		if r.Supported < p.Meta.Level {
			p.Send(f.From, Welcome, nil) // The response carries this node's feature levels, so the peer can log the problem too.
		}
		return false
	}
	// Above feature level 1, a frame may hold new formats. Process it only after this node
	// has written to its journal that it accepts them.
	return p.Prepare(min(r.Prepared, p.Supported()), fx) || r.Active <= max(p.Identity.Level, state.Level1)
}

// incompatibility returns why this node cannot work with a peer that has the given levels,
// and what to do about it. It returns empty strings if they can work together.
func (p *Peers) incompatibility(node uint64, l Levels) (problem, advice string) {
	const format = "the cluster is at feature level %d, but the release of node %d supports only level %d"
	switch {
	case l.Active > p.Supported():
		return fmt.Sprintf(format, l.Active, p.Config.Node, p.Supported()), "restart this node with the release that the other nodes run"
	case p.Meta.Level > l.Supported:
		return fmt.Sprintf(format, p.Meta.Level, node, l.Supported), fmt.Sprintf("restart node %d with the release that this node runs", node)
	}
	return "", ""
}

// Outdated returns why this node cannot take part in its cluster because its release is too
// old, or "" if it can.
func (p *Peers) Outdated() string {
	for _, m := range p.Config.Cluster {
		if r := p.releases[m.ID]; r.Active > p.Supported() {
			problem, advice := p.incompatibility(m.ID, r.Levels)
			return problem + "; " + advice
		}
	}
	return ""
}

// announce sends this node's version and feature levels to all members, periodically and
// whenever the levels change. Any node must be able to report the versions of all, and
// followers exchange no other frames.
func (p *Peers) announce() {
	now := p.levels()
	if !p.Recovered || !p.Identity.Born || now == p.announced && p.Ticks-p.announcedAt < announceTicks {
		return
	}
	p.announced, p.announcedAt = now, p.Ticks
	for _, m := range p.Meta.Members {
		if !m.Retired && m.ID != p.Config.Node {
			p.sendVersion(m.ID, !p.releases[m.ID].described)
		}
	}
}

// sendVersion sends this node's software version in a Hello. If ask is set, the receiver
// responds with its own version. The body is the ask flag (1 byte), the length-prefixed
// version and, if the node has one, its advertisement.
func (p *Peers) sendVersion(to uint64, ask bool) {
	version := p.Config.Release[:min(len(p.Config.Release), maxVersion)]
	p.Send(to, Hello, p.own.appendTo(codec.AppendWord([]byte{byte(codec.Bit(ask))}, version)))
}

// ReadVersion records the software version and the client addresses that a peer sent in the
// body of a Hello. It ignores any further fields, which later releases may add.
func (p *Peers) ReadVersion(from uint64, body []byte) {
	d := codec.Decoder{In: body}
	ask, version := d.Byte() != 0, d.Text(maxVersion)
	r, heard := p.releases[from]
	if d.Err != nil || !heard {
		return
	}
	r.described, r.version, r.advertisement = true, printable(version), decodeAdvertisement(d.In)
	if p.releases[from] = r; ask {
		p.sendVersion(from, false)
	}
}

// Reachable reports whether a node is this node or has recently sent it a frame. Unlike
// Peers.Active, it also works between two followers, which exchange frames rarely.
func (p *Peers) Reachable(node uint64) bool {
	r, heard := p.releases[node]
	return node == p.Config.Node || heard && p.Ticks-r.heard < reachableTicks
}

// ReleaseOf returns what this node last heard about a node's software. Its levels are 0 if
// it has heard nothing since it started.
func (p *Peers) ReleaseOf(node uint64) step.Release {
	r, heard := p.releases[node]
	if node == p.Config.Node {
		r, heard = release{Levels: p.levels(), version: p.Config.Release, advertisement: p.own}, true
		r.serving = r.serving && p.Identity.Born && p.Quarantine == ""
	}
	if !heard {
		return step.Release{Node: node, Tag: p.TagOf(node)}
	}
	return step.Release{
		Node: node, Tag: p.TagOf(node), Version: r.version, Reachable: p.Reachable(node),
		Supported: r.Supported, Prepared: max(r.Prepared, state.Level1),
		Advertised: r.Advertised, Serving: r.serving && !r.warned && (node == p.Config.Node || p.Now.Mono-r.heardAt < listedTicks*p.Config.Tick),
	}
}

// AllPrepared reports whether all of the nodes have durably recorded that they accept the
// formats of a feature level.
func (p *Peers) AllPrepared(nodes []uint64, level state.Level) bool {
	return !slices.ContainsFunc(nodes, func(node uint64) bool { return p.ReleaseOf(node).Prepared < level })
}
