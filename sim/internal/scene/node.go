package scene

import (
	"cmp"
	"slices"
	"strconv"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/internal/promise"
	"pestle/sim/invariant"
)

const (
	initialNodes = 3
	// groupCount is the number of Raft groups: one for the metadata, and one for all topics.
	groupCount uint32 = 2
	// fileSize is small so that a restart is cheap.
	fileSize = 16 << 10
	// tieFor is how long all nodes draw the same election timeout in a scene that asks for it.
	tieFor = 300 * millisecond
)

// node is one broker with its disk.
type node struct {
	world    *World
	id       int
	name     string
	core     *core.Core // nil while the node is down
	observer *promise.Observer
	disk     disk

	starts    int
	leaving   bool  // the script removes the node from the cluster
	inputs    hash  // of the disk at the last start, and of every event since
	pingedAt  int64 // when the node last pinged a leader
	auditedAt int64
}

func nodeName(id int) string { return "broker-" + strconv.Itoa(id) }

func (w *World) node(id int) *node { return w.nodes[id-1] }

func (w *World) addNode() {
	id := len(w.nodes) + 1
	w.nodes = append(w.nodes, &node{world: w, id: id, name: nodeName(id)})
	w.node(id).start()
}

// leader returns a node that leads a group, or nil.
func (w *World) leader(group uint32) *node {
	for _, n := range w.nodes {
		if n.core != nil && int(group) < n.core.GroupCount() && n.core.View(group).Leads {
			return n
		}
	}
	return nil
}

// serves reports whether clients connect to the node.
func (n *node) serves() bool {
	return n.core != nil && n.core.Ready() && n.core.TakesPart() && n.core.Stopping == step.Serving && !n.leaving
}

// servingFrom returns the first node that serves, starting at an ID and wrapping around, or nil.
func (w *World) servingFrom(id int) *node {
	for i := range w.nodes {
		if n := w.nodes[(id-1+i)%len(w.nodes)]; n.serves() {
			return n
		}
	}
	return nil
}

func (n *node) config() step.Config {
	cfg := n.world.scene.config
	cfg.Node, cfg.Salt, cfg.Join = uint64(n.id), uint64(1000*n.id+n.starts), n.id > initialNodes
	cfg.FileSize = cmp.Or(cfg.FileSize, fileSize)
	for id := 1; id <= max(initialNodes, n.id); id++ {
		cfg.Cluster = append(cfg.Cluster, step.Member{ID: uint64(id), Address: nodeName(id)})
	}
	return cfg
}

// prepare returns the arguments for a call of the core. An election timeout depends only on the
// node and the time, not on the order of draws, so that steps of different nodes commute.
func (n *node) prepare() (step.Time, *step.Effects) {
	w := n.world
	w.shared.timeout = byte(3*n.id - 2)
	if w.scene.tiedTimeouts && (w.began == 0 || w.now < w.began+tieFor) {
		w.shared.timeout = 1
	}
	w.shared.fx.Reset()
	return step.Time{Mono: w.now, Wall: wallOrigin + w.now}, &w.shared.fx
}

func (n *node) start() {
	w := n.world
	n.starts++
	n.inputs, w.busyAt = n.inputs.add(w.now), w.now
	r := core.NewRecovery(n.config())
	r.OnStore = w.watch.Stores
	err := n.disk.load(r)
	if err == nil {
		n.core, err = r.Finish(n.prepare())
	}
	if err != nil {
		w.fail(invariant.Restart, "%s refuses to start: %v", n.name, err)
		return
	}
	n.core.Witness, n.observer = n.checkFact, w.promises.Watch(n, n.core.Shared)
	w.watch.Begin(uint64(n.id))
	n.completeStep()
}

// exit ends the process. Its connections, its unfinished disk operations, and the frames from and
// to it are lost.
func (n *node) exit() {
	w := n.world
	n.checkExit()
	n.core, n.inputs, n.pingedAt = nil, hash(n.starts), 0
	for i := range n.disk {
		n.inputs = n.inputs.add(int64(n.disk[i].cached.sum))
	}
	w.discard(func(s source) bool { return s.to == n.id || s.kind == fromPeer && s.from == n.id })
	w.loseClients(n)
}

func (n *node) nextDeadline() (int64, bool) {
	if n.core == nil {
		return 0, false
	}
	return n.core.NextDeadline()
}

func (n *node) step(ev step.Event) {
	if n.core == nil || n.world.violation != nil {
		return
	}
	now, fx := n.prepare()
	n.inputs = hashBytes(n.inputs.add(now.Mono, int64(ev.Kind), int64(ev.Conn), int64(ev.Token), int64(ev.N)), ev.Data)
	n.core.Step(now, ev, fx)
	n.completeStep()
}

// completeStep checks the node and performs its effects.
func (n *node) completeStep() {
	w, fx := n.world, &n.world.shared.fx
	w.tracePoints(n, fx.Points)
	if slices.Contains(fx.Points, step.PointLeadGained) || slices.Contains(fx.Points, step.PointLeadLost) {
		w.recordLeaderChange(n)
	}
	n.checkStep(fx.Points)
	var results []step.Event
	for i := 0; i < len(fx.List) && w.violation == nil && n.core != nil; i++ {
		switch e := &fx.List[i]; e.Kind {
		case step.FxTell:
			n.send(e)
		case step.FxWrite, step.FxSync:
			n.submit(fromJournal, e)
		case step.FxCreate, step.FxRecycle, step.FxRemove:
			n.submit(fromDirectory, e)
		case step.FxRead:
			n.submit(fromReader, e)
		case step.FxSend:
			w.conns[e.Conn-1].receive(e.Data)
			results = append(results, step.Event{Kind: step.EvSent, Conn: e.Conn, N: len(e.Data)})
		case step.FxClose:
			w.conns[e.Conn-1].lose()
			results = append(results, step.Event{Kind: step.EvClosed, Conn: e.Conn})
		case step.FxReply:
			w.calls[e.Request-1].receive(e.Reply)
		case step.FxStopped:
			w.restartAfterStop(n)
		case step.FxExit:
			w.fail(keepsRunning, "%s exits: %s", n.name, e.Text)
		}
	}
	for _, ev := range results {
		n.step(ev)
	}
}

func (n *node) submit(kind sourceKind, e *step.Effect) {
	n.world.push(event{source: source{kind: kind, to: n.id}, data: string(e.Data), disk: operation{e.Kind, e.Token, e.File, e.From, e.Offset, e.N}})
}

func (n *node) send(e *step.Effect) {
	w, link := n.world, source{fromPeer, n.id, int(e.Node)}
	if w.node(link.to).core == nil || w.isCut(link) {
		return
	}
	periodic := true
	w.shared.items = core.DescribeFrame(w.shared.items[:0], e.Data)
	for _, item := range w.shared.items {
		if periodic = periodic && item.Periodic; item.Ping {
			if w.now < n.pingedAt+quietFor { // a node that pings this often is not idle
				w.busyAt = w.now
			}
			n.pingedAt = w.now
		}
	}
	w.push(event{source: link, data: string(e.Data), periodic: periodic})
}
