package cluster

import (
	"fmt"
	"slices"
	"strings"

	"pestle/broker/internal/codec"
	"pestle/broker/state"
	"pestle/broker/step"
)

// introduction describes the cluster as the sender of a frame sees it. It lets the initial
// members of a cluster detect that their flags differ, and lets a joining node find the
// current voters.
//
// It is the body of a Welcome item at the start of a frame.
// A node that is not bootstrapped starts every frame with one, and a
// bootstrapped node responds with its own. The encoding is: isNew, 1 byte · groups ·
// pending · number of members, each: ID · length and bytes of the address · the cluster's
// number, 1 byte, unless it is 0.
type introduction struct {
	isNew   bool          // The sender is not bootstrapped yet.
	groups  uint32        // Number of data groups; 0 if the sender is joining and does not know it.
	number  uint8         // The cluster's number.
	pending uint64        // Number of messages that the sender still has to copy for its snapshots.
	members []step.Member // The voters or, if isNew is set, the nodes in the sender's configuration.
}

// item encodes the introduction as a frame item.
func (in introduction) item() []byte {
	body := codec.AppendUint([]byte{byte(codec.Bit(in.isNew))}, uint64(in.groups))
	body = codec.AppendUint(codec.AppendUint(body, in.pending), uint64(len(in.members)))
	for _, m := range in.members {
		body = codec.AppendWord(codec.AppendUint(body, m.ID), m.Address)
	}
	if in.number != 0 {
		body = append(body, in.number)
	}
	return append(codec.AppendUint([]byte{Welcome}, uint64(len(body))), body...)
}

// decodeIntroduction returns the introduction at the start of a frame's items, or the zero
// value if there is no valid one. It ignores trailing fields of later releases.
func decodeIntroduction(items []byte) introduction {
	if len(items) == 0 || items[0] != Welcome {
		return introduction{}
	}
	outer := codec.Decoder{In: items[1:]}
	body := outer.Bytes()
	if len(body) == 0 {
		return introduction{}
	}
	d := codec.Decoder{In: body}
	in := introduction{isNew: d.Byte() != 0, groups: d.Uint32(), pending: d.Uint()}
	for range d.Count(2) {
		in.members = append(in.members, step.Member{ID: d.Uint(), Address: d.Text(state.MaxAddress)})
	}
	if len(d.In) > 0 {
		in.number = d.Byte()
	}
	if d.Err != nil || hasMember(in.members, 0) {
		return introduction{}
	}
	return in
}

// ownIntroduction returns this node's description of the cluster, for its peers.
func (p *Peers) ownIntroduction() introduction {
	in := introduction{isNew: !p.Identity.Born, groups: p.Meta.Groups, number: p.Meta.ClusterNumber(), pending: p.ownPending}
	if in.isNew {
		in.members = p.Config.Cluster
		return in
	}
	for _, id := range p.Voters {
		in.members = append(in.members, step.Member{ID: id, Address: p.AddressOf(id)})
	}
	return in
}

// sendIntroduction makes the next frame to a node start with this node's description of the
// cluster.
func (p *Peers) sendIntroduction(to uint64) {
	p.introduceTo[to] = true
	if p.out[to] == nil {
		p.out[to] = []byte{}
	}
}

// ReportProgress notifies all members of how many snapshot messages this node still has to
// fetch.
func (p *Peers) ReportProgress(pending uint64) {
	if p.ownPending == 0 && pending == 0 {
		return
	}
	p.ownPending = pending
	for _, m := range p.Meta.Members {
		if !m.Retired && m.ID != p.Config.Node {
			p.sendIntroduction(m.ID)
		}
	}
}

// Pending returns how many snapshot messages a node still had to fetch when it last
// reported. An old report does not count, because the final one may be lost.
func (p *Peers) Pending(node uint64) uint64 {
	if node == p.Config.Node {
		return p.ownPending
	}
	if report := p.pending[node]; p.Ticks-report.tick < reachableTicks {
		return report.messages
	}
	return 0
}

// pendingReport is a peer's argument to ReportProgress, and the tick at which it arrived.
type pendingReport struct{ messages, tick uint64 }

// readIntroduction handles an accepted peer's description of the cluster.
func (p *Peers) readIntroduction(from uint64, in introduction) {
	switch {
	case in.isNew && p.Identity.Born:
		p.sendIntroduction(from)
	case in.isNew || len(in.members) == 0:
	case p.Identity.Born:
		p.pending[from] = pendingReport{in.pending, p.Ticks}
	case p.Config.Join:
		p.reported = in.members
	}
}

// admit reports whether a frame comes from a node of this cluster, and logs the reason if
// it does not. A joining node adopts the cluster ID of the first configured node that it
// hears from.
//
// Earlier releases let nodes with different member lists form a cluster, so one cluster can
// have several IDs. A peer whose identity is already recorded is therefore trusted whatever
// cluster ID it sends, and that ID then counts as this cluster's.
func (p *Peers) admit(f Frame, in introduction, fx *step.Effects) bool {
	id := &p.Identity
	if p.Config.Join && p.Meta.Groups == 0 && !p.Config.DefaultGroups && !in.isNew && in.groups != 0 && in.groups != p.Config.DataGroups && p.isListed(f.From) {
		p.Exit(fx, fmt.Sprintf("--data-groups is %d, but the cluster of node %d has %d data groups; start this node again without --data-groups", p.Config.DataGroups, f.From, in.groups))
		return false
	}
	if own := p.Config.ClusterNumber; p.Config.Join && p.Meta.Groups == 0 && own != 0 && !in.isNew && in.groups != 0 && in.number != own && p.isListed(f.From) {
		p.Exit(fx, fmt.Sprintf("--cluster-number is %d, but the cluster of node %d has the number %d; correct --cluster, or start this node again without --cluster-number", own, f.From, in.number))
		return false
	}
	known, met := id.Known[f.From]
	trusted := met && known.instance == f.Instance || p.Config.Join && f.Known == id.Instance && p.isListed(f.From)
	sameID := f.Cluster != 0 && (f.Cluster == id.Cluster || slices.Contains(p.otherIDs, f.Cluster))
	otherID := !sameID && f.Cluster != 0 && id.Cluster != 0
	switch {
	case otherID && !trusted:
		p.rejectOtherCluster(f, in, fx)
		return false
	case (in.isNew || !id.Born) && in.groups != 0 && p.Meta.Groups != 0 && in.groups != p.Meta.Groups:
		p.rejectFounder(f, in, fx, "peer has a different --data-groups", step.Int("data_groups", p.Meta.Groups), step.Int("peer_data_groups", in.groups))
		return false
	case !sameID && !trusted && !p.isListed(f.From):
		if p.shouldWarn(f.From) {
			fx.Warn("ignoring a node that is not a member of this cluster", step.Int("peer", f.From), step.String("address", f.Address),
				step.Advice(fmt.Sprintf("to make it a member, run pestle cluster add %d --address %s, or pestle cluster replace", f.From, f.Address)))
		}
		return false
	case otherID && len(p.otherIDs) < maxOtherIDs:
		p.otherIDs = append(p.otherIDs, f.Cluster)
	case id.Cluster == 0:
		id.Cluster = f.Cluster
	}
	return true
}

// maxOtherIDs limits how many additional cluster IDs a node accepts. In earlier releases,
// each initial member of a cluster could derive a different ID.
const maxOtherIDs = 64

// isListed reports whether a node is in the metadata, in the configuration, or among the
// voters that a member reported to this joining node.
func (p *Peers) isListed(node uint64) bool {
	return p.Meta.Member(node) != nil || hasMember(p.Config.Cluster, node) || hasMember(p.reported, node)
}

// rejectOtherCluster handles a frame that carries another cluster's ID.
//
// The sender may know this node's ID from a different data directory. Then this node has
// lost its data and has started a new cluster by mistake, for example as the first node of
// a cluster that has grown since. It must not accept messages.
func (p *Peers) rejectOtherCluster(f Frame, in introduction, fx *step.Effects) {
	lostData := f.Known != 0 && f.Known != p.Identity.Instance
	switch {
	case lostData && !p.Identity.Born && addressIn(p.Config.Cluster, f.From) == f.Address:
		p.handleInstanceMismatch(f, fx)
	case lostData && !p.Exist():
		p.EnterQuarantine(fmt.Sprintf("node %d at %s has a node %d at this address in its cluster, but this node runs alone on other data", f.From, f.Address, p.Config.Node),
			"if this is the wrong --data-path or peer address, correct it and restart; if the data is lost, "+p.replacement(), fx)
	case (in.isNew || !p.Identity.Born) && in.groups != 0 && in.number != p.Meta.ClusterNumber():
		p.rejectFounder(f, in, fx, "peer has a different --cluster-number", step.Int("cluster_number", p.Meta.ClusterNumber()), step.Int("peer_cluster_number", in.number))
	case in.isNew || !p.Identity.Born:
		p.rejectFounder(f, in, fx, "peer has a different --cluster",
			step.String("cluster", FormatMembers(p.ownIntroduction().members)), step.String("peer_cluster", FormatMembers(in.members)))
	case p.shouldWarn(f.From):
		fx.Warn("ignoring a node of another cluster", step.Int("peer", f.From), step.String("address", f.Address),
			step.Advice("check the addresses in that node's --cluster"))
	}
}

// rejectFounder logs that this node and a peer were started with different flags, so that
// they cannot form a cluster. It makes sure that the peer can log the same.
func (p *Peers) rejectFounder(f Frame, in introduction, fx *step.Effects, message string, attrs ...step.Attr) {
	if !p.shouldWarn(f.From) {
		return
	}
	p.conflict = fmt.Sprintf("%s (node %d at %s)", (&step.Effect{Text: message, Attrs: attrs}).Line(), f.From, f.Address)
	attrs = append([]step.Attr{step.Int("peer", f.From), step.String("address", f.Address)}, attrs...)
	fx.Error(message, append(attrs, step.Advice("all nodes of a new cluster need the same --cluster, --cluster-number and --data-groups, and the same backup if they were restored: "+
		"restart the wrong node with an empty data directory; to grow a running cluster, use --join and pestle cluster add"))...)
	if _, met := p.Identity.Known[f.From]; in.isNew && !met && p.isListed(f.From) {
		p.sendIntroduction(f.From)
	}
}

// ConflictText is the prefix of every non-empty result of Peers.Conflict.
const ConflictText = "cannot form a cluster: "

// Conflict returns why this node is not bootstrapped if the reason is a peer with different
// flags, and "" otherwise.
func (p *Peers) Conflict() string {
	if p.Identity.Born || p.conflict == "" {
		return ""
	}
	return ConflictText + p.conflict
}

const (
	warnInterval = 10_000 * step.Millisecond // Time between two warnings about the same node.
	maxWarned    = 64                        // Maximum number of nodes whose last warning is remembered.
)

// shouldWarn reports whether a warning about a node is due, and notes that it is logged.
func (p *Peers) shouldWarn(node uint64) bool {
	if at, warned := p.warned[node]; warned && p.Now.Mono-at < warnInterval {
		return false
	}
	if len(p.warned) >= maxWarned {
		clear(p.warned)
	}
	p.warned[node] = p.Now.Mono
	return true
}

func hasMember(list []step.Member, node uint64) bool {
	return slices.ContainsFunc(list, func(m step.Member) bool { return m.ID == node })
}

// FormatMembers formats a member list in the syntax of the --cluster flag.
func FormatMembers(list []step.Member) string {
	parts := make([]string, len(list))
	for i, m := range list {
		parts[i] = fmt.Sprintf("%d=%s", m.ID, m.Address)
	}
	return strings.Join(parts, ",")
}
