package cluster

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A node ID is never reused. A node that votes or acknowledges entries must remember
// everything that it promised under its ID, so a node that has lost its data must not
// continue as if it were new. It cannot detect the loss itself, but its peers can.
//
// Each node has a random instance number, which is created with its journal and stored
// there. Each node also durably records the instance number that it has seen for every
// other ID. A new node is bootstrapped (Born) when more than half of the other nodes have
// recorded it, and only then takes part in Raft. Any two such majorities overlap, so a
// second instance of an ID always meets a node that knows the first. A new cluster
// therefore starts only when nearly all of its nodes are up: three of three, or four of
// five.
//
// A frame with another cluster's ID is rejected; see Peers.admit. A frame with this
// cluster's ID is accepted even from an unknown sender, because a node that was down during
// membership changes does not know the new members.

// Identity holds this node's identity and the instance numbers that it has recorded for its
// peers. Every journal file starts with a copy.
type Identity struct {
	Node     uint64
	Instance uint64
	Cluster  uint64 // Cluster ID, derived from the initial members; 0 while a joining node has not learned it.
	Born     bool
	Known    map[uint64]Acquaintance // Instance number of each peer, by node ID.
	Level    state.Level             // Feature level whose formats this journal may contain, or 0 for level 1; see Prepare.

	// Quarantine is the reason why the node is permanently excluded from Raft, or empty. It
	// is persisted because the peers that revealed the problem may exit. After a restart,
	// this node must still not vote for a leader that lacks entries that this node lost.
	Quarantine string

	// accepted is set when the record with Born is written. Later records must not take that back
	// while it is not durable yet.
	accepted bool
}

// Acquaintance holds another node's instance number, the random ID of its data directory.
type Acquaintance struct {
	instance uint64
	batch    uint64 // Journal batch that records the instance; 0 if it was recovered from the journal.
}

// Record encodes the identity as a journal record. Above feature level 1, the record also
// holds the level, and has a format version that the old release 0.2.0 refuses to read.
func (id *Identity) Record() journal.Record {
	payload := []byte{state.VersionOf(id.Level)}
	if id.Level > state.Level1 {
		payload = append(payload, id.Level)
	}
	payload = binary.LittleEndian.AppendUint64(codec.AppendUint(payload, id.Node), id.Instance)
	payload = binary.LittleEndian.AppendUint64(payload, id.Cluster)
	born := uint64(0)
	if id.Born || id.accepted {
		born = 1
	}
	payload = codec.AppendUint(codec.AppendUint(payload, born), uint64(len(id.Known)))
	for _, node := range slices.Sorted(maps.Keys(id.Known)) {
		payload = binary.LittleEndian.AppendUint64(codec.AppendUint(payload, node), id.Known[node].instance)
	}
	payload = append(payload, id.Quarantine...)
	return journal.Record{Kind: state.RecordIdentity, Payload: payload}
}

// DecodeIdentity decodes the payload of a record that Identity.Record created.
func DecodeIdentity(in []byte) (Identity, error) {
	d, form := state.NewLevelDecoder(in)
	var level state.Level
	if form > state.Level1 {
		level = state.DecodeLevel(d, state.MaxLevel)
	}
	id := Identity{Level: level, Node: d.Uint(), Instance: d.Fixed64(), Cluster: d.Fixed64(), Born: d.Uint() != 0, Known: map[uint64]Acquaintance{}}
	for n := d.Count(9); n > 0; n-- {
		node := d.Uint()
		id.Known[node] = Acquaintance{instance: d.Fixed64()}
	}
	if d.Err == nil && id.Instance == 0 {
		d.Fail(fmt.Errorf("the identity record has no instance number"))
	}
	id.Quarantine = string(d.In)
	return id, d.Err
}

// recordInstance saves a peer's instance number on first contact. It reports whether
// instance matches the saved number. For a new peer, it returns false until the number is
// durable.
func (p *Peers) recordInstance(node, instance uint64, fx *step.Effects) bool {
	known, met := p.Identity.Known[node]
	if !met {
		known = Acquaintance{instance: instance, batch: p.writer.Batch}
		p.Identity.Known[node] = known
		if !p.writer.PutUrgent(p.Identity.Record()) {
			delete(p.Identity.Known, node)
			return false
		}
		fx.Point(step.PointNodeMet)
	}
	return known.instance == instance && p.writer.IsDurable(known.batch)
}

// InstanceOf returns a node's instance number as this node has durably recorded it, or 0 if
// there is none.
func (p *Peers) InstanceOf(node uint64) uint64 {
	if a, ok := p.Identity.Known[node]; ok && p.writer.IsDurable(a.batch) {
		return a.instance
	}
	return 0
}

// TagOf returns a checksum of a node's instance number, which tells it from the nodes with the same ID and
// addresses in other clusters. It returns 0 if this node has not met that one.
func (p *Peers) TagOf(node uint64) uint32 {
	instance := p.Identity.Known[node].instance
	if node == p.Config.Node {
		instance = p.Identity.Instance
	}
	if instance == 0 {
		return 0
	}
	return max(1, journal.Sum(binary.LittleEndian.AppendUint64(nil, instance)))
}

// FirstInstance returns the instance number of the member with the lowest ID among this node and the
// members that it has met. No node of another cluster returns the same.
func (p *Peers) FirstInstance() uint64 {
	first, instance := p.Config.Node, p.Identity.Instance
	for _, m := range p.Meta.Members {
		known, met := p.Identity.Known[m.ID]
		if met && !m.Retired && m.ID < first {
			first, instance = m.ID, known.instance
		}
	}
	return instance
}

// electorate returns the nodes that decide whether this new node may take part in Raft: a
// majority of them must first record its identity. They are the cluster's voters if a
// member has reported them, or else the nodes in the configuration. The list may include
// this node.
func (p *Peers) electorate() []step.Member {
	if slices.ContainsFunc(p.reported, func(m step.Member) bool { return m.ID != p.Config.Node }) {
		return p.reported
	}
	return p.Config.Cluster
}

// waitingTicks is the interval at which a new node logs why it cannot take part in Raft
// yet.
const waitingTicks = 400

// Introduce asks the other nodes to record this new node's identity, by sending them Hello.
// It does nothing once enough of them have.
func (p *Peers) Introduce(fx *step.Effects) {
	if p.Identity.Born || p.bootstrapBatch != 0 {
		return
	}
	var silent []uint64
	for _, m := range p.electorate() {
		if m.ID == p.Config.Node {
			continue
		}
		if p.Send(m.ID, Hello, nil); !p.vouchers[m.ID] {
			silent = append(silent, m.ID)
		}
	}
	if p.Ticks%waitingTicks != 0 {
		return
	}
	advice := "start them with the same --cluster and --data-groups; to join a running cluster instead, use an empty data directory and --join"
	if p.Config.Join {
		advice = fmt.Sprintf("run pestle cluster add %d --address %s, or pestle cluster replace", p.Config.Node, p.AddressOf(p.Config.Node))
	}
	fx.Warn("waiting for other nodes to accept this node", step.IDs("peers", silent), step.Advice(advice))
}

// addVoucher notes that a peer has recorded this new node's identity. Once a majority of
// the peers have, it writes to the journal that this node is bootstrapped and may take part
// in Raft.
func (p *Peers) addVoucher(node uint64, fx *step.Effects) {
	if p.Identity.Born || p.bootstrapBatch != 0 {
		return
	}
	p.vouchers[node] = true
	others, attest := 0, 0
	for _, m := range p.electorate() {
		if m.ID == p.Config.Node {
			continue
		}
		if others++; p.vouchers[m.ID] {
			attest++
		}
	}
	if 2*attest <= others || !p.prepareFounder(fx) {
		return
	}
	born := p.Identity
	born.Born = true
	if batch := p.writer.Batch; p.writer.PutUrgent(born.Record()) {
		p.bootstrapBatch, p.Identity.accepted = batch, true
	}
}

// Birth marks the node as bootstrapped once the journal record that says so is durable. It
// returns true only on that transition, after which the node may take part in Raft.
func (p *Peers) Birth(fx *step.Effects) bool {
	if p.bootstrapBatch == 0 || !p.writer.IsDurable(p.bootstrapBatch) {
		return false
	}
	p.bootstrapBatch, p.Identity.Born = 0, true
	fx.Point(step.PointNodeBorn)
	fx.Info("node bootstrapped", step.Int("node", p.Config.Node))
	return true
}

// handleInstanceMismatch handles a peer that knows this node's ID from a different data
// directory, which means that this node has lost its data. If this node is not yet
// bootstrapped, it is quarantined (excluded from Raft). This happens even if the cluster
// has never started, because no node can be sure that all others are empty.
func (p *Peers) handleInstanceMismatch(f Frame, fx *step.Effects) {
	if p.Identity.Born {
		return
	}
	why := fmt.Sprintf("node %d knows node %d with other data, so this node has lost its data, and a node ID is never reused", f.From, p.Config.Node)
	if f.Begun {
		p.EnterQuarantine(why, "", fx)
		return
	}
	p.EnterQuarantine(why, fmt.Sprintf("if pestle cluster status shows TERM %d for every group on every other node, the cluster never started: stop all nodes, empty their data directories and restart them; otherwise %s", replica.FirstTerm, p.replacement()), fx)
}

// replacement returns instructions for the operator on how to replace this node.
func (p *Peers) replacement() string {
	return fmt.Sprintf("start a new node with a new ID and --join, and run pestle cluster replace %d --new ID --address HOST:PORT", p.Config.Node)
}

// Begin creates the identity of a node whose journal is empty.
func (p *Peers) Begin() {
	p.Identity = Identity{Node: p.Config.Node, Instance: max(p.Config.Salt, 1), Known: map[uint64]Acquaintance{}}
	p.freshIdentity = true
	if p.Config.Join {
		return
	}
	var list []byte
	for _, m := range p.Meta.Members {
		list = codec.AppendWord(codec.AppendUint(list, m.ID), m.Address)
	}
	if p.Config.ClusterNumber != 0 { // Nodes with different numbers start from different metadata.
		list = append(list, p.Config.ClusterNumber)
	}
	name := sha256.Sum256(list)
	p.Identity.Cluster = binary.LittleEndian.Uint64(name[:])
	p.Identity.Born = len(p.Meta.Members) == 1
	if p.Identity.Born {
		p.startAlone()
	}
}

// NameSingleNode gives a node that has never had a peer a cluster ID of its own. An ID
// derived from the member list would be shared by all single nodes, and by the clusters
// that grow from them. The ID is stored with the first peer that the node records.
func (p *Peers) NameSingleNode() {
	if len(p.Meta.Members) == 1 && len(p.Identity.Known) == 0 {
		p.Identity.Cluster = p.Identity.Instance
	}
}
