package cluster

import (
	"pestle/broker/internal/codec"
)

// Access is the kind of an item that says which revision of the access rules its sender has
// applied, from feature level 3 on: group 0 · whether the receiver shall respond likewise ·
// revision · whether the sender has access control.
const Access = 20

// AccessReport is what a node has said about its access rules.
type AccessReport struct {
	Revision uint64
	Enforced bool   // The node has access control.
	Tick     uint64 // When the report arrived.
}

// AskForAccess asks a node for its AccessReport. The cluster must be at feature level 3.
func (p *Peers) AskForAccess(node uint64) { p.sendAccess(node, true) }

func (p *Peers) sendAccess(to uint64, ask bool) {
	var body []byte
	for _, n := range [...]uint64{0, codec.Bit(ask), p.Meta.Access.Revision, codec.Bit(p.Config.AccessControl)} {
		body = codec.AppendUint(body, n)
	}
	p.Send(to, Access, body)
}

// ReadAccess handles the body of an Access item after its group.
func (p *Peers) ReadAccess(from uint64, d *codec.Decoder) {
	ask, report := d.Bool(), AccessReport{Revision: d.Uint(), Enforced: d.Bool(), Tick: p.Ticks}
	r, heard := p.releases[from]
	if d.Err != nil || !heard {
		return
	}
	r.access = report
	if p.releases[from] = r; ask {
		p.sendAccess(from, false)
	}
}

// AccessOf returns the last report of a node, or the zero value if there is none.
func (p *Peers) AccessOf(node uint64) AccessReport { return p.releases[node].access }
