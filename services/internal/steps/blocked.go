package steps

import (
	"maps"
	"slices"

	"pestle/faults/tracer"
)

// This file records what the other threads of an instance do while one is held.

// Bystanders says what they have done since the hit.
type Bystanders struct {
	Instance string
	Worked   bool // they have written an input, or data that may hide one
	Wrote    bool // they have written anything to a socket or a file
	Reread   bool // they have read the held thread's input from the wanted peer, and another input too

	Connections []uint64 // the inodes of the sockets over which the instance has ever talked to the wanted peer
}

// bystanders is the part of a hold that collects those facts.
type bystanders struct {
	worked, readOther bool
	readHeldFrom      []string // the names of the peers
}

// observe takes a call of the held instance. held is the input of the held thread, or "".
func (b *bystanders) observe(c *call, held string) {
	if c.Op.Changes() {
		b.worked = b.worked || len(c.ids) > 0 || c.isHidden()
	}
	if c.Op == tracer.Read && c.Medium == tracer.Outgoing {
		if slices.Contains(c.ids, held) && !slices.Contains(b.readHeldFrom, c.place.name) {
			b.readHeldFrom = append(b.readHeldFrom, c.place.name)
		}
		b.readOther = b.readOther || slices.ContainsFunc(c.ids, func(id string) bool { return id != held })
	}
}

// Bystanders describes the instance with a held thread, and its connections to a peer. It reports false if no
// thread is held.
func (w *Watcher) Bystanders(peer string) (Bystanders, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.held
	if h == nil {
		return Bystanders{}, false
	}
	return Bystanders{
		Instance: h.launcher.life.instance, Worked: h.others.worked, Wrote: h.othersWrote, Reread: h.others.readOther && slices.Contains(h.others.readHeldFrom, peer),
		Connections: slices.Sorted(maps.Keys(h.launcher.connections[peer])),
	}, true
}

// noteConnection records the socket of a call to a peer.
func (l *launcher) noteConnection(c *call) {
	if c.Medium != tracer.Outgoing {
		return
	}
	if l.connections[c.place.name] == nil {
		l.connections[c.place.name] = map[uint64]bool{}
	}
	l.connections[c.place.name][c.Conn] = true
}
