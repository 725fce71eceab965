package cluster

import (
	"errors"

	"pestle/broker/internal/flow"
	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Peers holds a node's view of the other nodes and the items queued for them.
type Peers struct {
	*step.Loop
	*state.Shared
	writer *storage.Writer
	levelState

	Identity       Identity
	freshIdentity  bool            // Identity was created by this incarnation, not recovered from the journal.
	bootstrapBatch uint64          // Journal batch that records the node as bootstrapped; 0 if none is pending.
	vouchers       map[uint64]bool // Peers that have recorded this node's instance number during bootstrap.

	Voters      []uint64                 // Voters of the metadata group, which the consensus layer keeps current.
	reported    []step.Member            // On a joining node, the voters as a member last reported them.
	otherIDs    []uint64                 // Further IDs of this cluster; see admit.
	introduceTo map[uint64]bool          // Nodes whose next frame starts with an introduction.
	ownPending  uint64                   // See ReportProgress.
	pending     map[uint64]pendingReport // See Pending.
	warned      map[uint64]int64         // Monotonic time of the last warning about each rejected sender.
	conflict    string                   // The last difference found between this node's flags and a peer's.

	advertised map[uint64]string // Address in each node's last frame.
	reached    map[uint64]string // Address at which the driver last connected to each node.
	heard      map[uint64]uint64 // Tick of the last frame received from each node.
	Full       map[uint64]bool   // Nodes that cannot create their next journal file.
	Short      map[uint64]bool   // Nodes that are waiting for their next journal file and have little room left.
	out        map[uint64][]byte // Encoded items for the next frame to each node.

	Behind bool            // This node is behind in some group, or has recently stepped aside for that reason. The consensus layer keeps it current.
	behind map[uint64]bool // The same for each other node, according to its last frame.

	links     []*link
	busiest   flow.Rate // Highest rate of any link, in either direction.
	traffic   traffic
	lastID    uint64        // See nextID.
	sendLater step.Deadline // Fires when the data that a step's budget has left may be sent.

	sentLargeAt uint64 // Tick at which Flush last needed a large buffer.
}

// New returns the Peers of a node that knows no other node yet.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer) *Peers {
	return &Peers{
		Loop: loop, Shared: shared, writer: writer,
		introduceTo: map[uint64]bool{}, pending: map[uint64]pendingReport{}, warned: map[uint64]int64{}, advertised: map[uint64]string{}, reached: map[uint64]string{},
		vouchers: map[uint64]bool{}, heard: map[uint64]uint64{}, Full: map[uint64]bool{}, Short: map[uint64]bool{}, out: map[uint64][]byte{},
		behind: map[uint64]bool{},
	}
}

// Exist reports whether there are other nodes.
func (p *Peers) Exist() bool { return p.Config.Join || len(p.Meta.Members) > 1 }

// Active reports whether a frame from the node arrived within the last election timeout.
func (p *Peers) Active(node uint64) bool {
	at, ever := p.heard[node]
	return ever && p.Ticks-at < replica.ElectionTicks
}

// HeardAfter reports whether a frame from the node arrived after the given tick.
func (p *Peers) HeardAfter(node, tick uint64) bool { return p.heard[node] > tick }

// IsFull reports whether a node cannot create its next journal file, and so will soon
// refuse publishes.
func (p *Peers) IsFull(node uint64) bool {
	return p.Full[node] || node == p.Config.Node && p.writer.Why != ""
}

// IsBehind reports whether another node is behind in some group, or has messages to fetch.
func (p *Peers) IsBehind(node uint64) bool { return p.behind[node] || p.Pending(node) > 0 }

// Others returns the number of active voters, excluding this node and the nodes in without.
func (p *Peers) Others(voters []uint64, without map[uint64]bool) (n int) {
	for _, id := range voters {
		if id != p.Config.Node && p.Active(id) && !without[id] {
			n++
		}
	}
	return n
}

// Receive validates a frame from another node and returns its sender and items, or 0 and
// nil if the frame is rejected. A malformed frame is logged and dropped, which is safe
// because senders retry. Receive may put this node into quarantine.
func (p *Peers) Receive(data []byte, fx *step.Effects) (from uint64, items []byte) {
	f, err := DecodeFrame(data)
	if errors.Is(err, ErrOldRelease) {
		p.reportOldRelease(f, fx)
		return 0, nil
	}
	if err != nil {
		fx.Warn("dropped a malformed peer frame", step.Err(err))
		return 0, nil
	}
	if f.To != p.Config.Node || f.From == p.Config.Node {
		fx.Warn("dropped a frame addressed to another node", step.Int("peer", f.From), step.Int("to", f.To), step.Advice("check the addresses in --cluster"))
		return 0, nil
	}
	in := decodeIntroduction(f.Items)
	if p.exitIfStartedAsFounder(f, fx) || !p.admit(f, in, fx) {
		return 0, nil
	}
	if f.Known != 0 && f.Known != p.Identity.Instance {
		p.handleInstanceMismatch(f, fx)
		return 0, nil
	}
	if !p.acceptLevels(f, fx) {
		return 0, nil
	}
	if known, met := p.Identity.Known[f.From]; !met || known.instance == f.Instance {
		p.advertised[f.From], p.heard[f.From] = f.Address, p.Ticks
		p.behind[f.From] = f.Behind
		p.noteFrame(p.linkTo(f.From), f)
		p.readIntroduction(f.From, in)
	}
	if delete(p.Full, f.From); f.Full {
		p.Full[f.From] = true
	}
	if delete(p.Short, f.From); f.Short {
		p.Short[f.From] = true
	}
	if !p.recordInstance(f.From, f.Instance, fx) {
		// If the sender's ID is recorded under another instance number, tell the sender.
		if p.InstanceOf(f.From) != 0 {
			fx.Point(step.PointImpostor)
			p.Send(f.From, Hello, nil)
			p.warnOfDuplicateID(f, fx)
		}
		return 0, nil
	}
	if f.Known != 0 && (f.Cluster != 0 || !p.Config.Join) { // Nodes that are all still joining cannot vouch for each other.
		p.addVoucher(f.From, fx)
	}
	return f.From, f.Items
}

// reportOldRelease logs from time to time that a frame's sender is too old to share a cluster with
// this node. The sender is node 0 if the frame's header cannot be read.
func (p *Peers) reportOldRelease(f Frame, fx *step.Effects) {
	if p.shouldWarn(f.From) {
		fx.Error("ignoring a peer that runs a release older than 0.10.0", step.Int("peer", f.From), step.String("address", f.Address),
			step.Advice("upgrade every node to 0.9.0 and then to 0.10.0 first, or stop all nodes and start each with this release"))
	}
}

// EnterQuarantine stops this node from taking part in the cluster. The node still responds
// to the requests that it can, but neither votes nor acknowledges entries. If remedy is
// empty, the operator is advised to replace the node.
func (p *Peers) EnterQuarantine(why, remedy string, fx *step.Effects) {
	if p.Quarantine != "" {
		return
	}
	if remedy == "" {
		remedy = p.replacement()
	}
	if p.Quarantine = why + "; " + remedy; p.Exist() && !p.writer.Memory() { // Memory durability promises nothing across a power loss.
		p.Identity.Quarantine = p.Quarantine
		p.writer.PutUrgent(p.Identity.Record()) // If this fails, the next journal file starts with the record.
	}
	p.logQuarantine(fx)
}

// StayInQuarantine resumes a quarantine that was recorded before the restart. It reports
// whether there was one.
func (p *Peers) StayInQuarantine(fx *step.Effects) bool {
	if p.Quarantine = p.Identity.Quarantine; p.Quarantine == "" {
		return false
	}
	p.logQuarantine(fx)
	return true
}

func (p *Peers) logQuarantine(fx *step.Effects) {
	fx.Point(step.PointQuarantined)
	fx.Error("node is quarantined", step.String("reason", p.Quarantine))
}
