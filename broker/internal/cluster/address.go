package cluster

import (
	"cmp"
	"slices"
	"strings"

	"pestle/broker/step"
)

// A node's address changes when it is restarted with another one in its configuration.
// Every frame announces the sender's address, so its peers learn the new one from the first
// frame. When all nodes move at once, they find each other through their configurations.
//
// Any of these sources can be stale or wrong, so the driver gets all of them and connects
// to the first at which the right node responds. Once a node was reached at the address
// that it announces, that address is recorded in the metadata.

// addressesOf returns the address at which a node is most likely reached, or "" if none is
// known, and the other addresses that it may have.
func (p *Peers) addressesOf(node uint64) (first string, others []string) {
	for _, a := range [...]string{p.advertised[node], addressIn(p.Config.Cluster, node), p.storedAddress(node), addressIn(p.reported, node)} {
		switch {
		case a == "" || a == first || isWildcard(a) || slices.Contains(others, a):
		case first == "":
			first = a
		default:
			others = append(others, a)
		}
	}
	if first == "" { // A wildcard address works if both nodes are on one machine.
		first = cmp.Or(p.storedAddress(node), addressIn(p.Config.Cluster, node), p.advertised[node])
	}
	return first, others
}

// AddressOf returns a node's current address, as far as this node knows it.
func (p *Peers) AddressOf(node uint64) string {
	if node != p.Config.Node {
		return cmp.Or(p.ConfirmedAddress(node), p.storedAddress(node), addressIn(p.Config.Cluster, node))
	}
	own := addressIn(p.Config.Cluster, node)
	if own == "" || isWildcard(own) {
		return cmp.Or(p.storedAddress(node), own)
	}
	return own
}

// Listens reports whether this node was started with a peer address.
func (p *Peers) Listens() bool { return addressIn(p.Config.Cluster, p.Config.Node) != "" }

// Reached records that this node has connected to the given node at address.
func (p *Peers) Reached(node uint64, address string) { p.reached[node] = address }

// ConfirmedAddress returns the address that a node announces if this node has also reached
// it there, and "" otherwise.
func (p *Peers) ConfirmedAddress(node uint64) string {
	if a := p.reached[node]; a == p.advertised[node] && p.Active(node) {
		return a
	}
	return ""
}

func (p *Peers) storedAddress(node uint64) string {
	if m := p.Meta.Member(node); m != nil {
		return m.Address
	}
	return ""
}

func addressIn(list []step.Member, node uint64) string {
	for _, m := range list {
		if m.ID == node {
			return m.Address
		}
	}
	return ""
}

// isWildcard reports whether an address stands for all interfaces of a machine.
func isWildcard(address string) bool {
	return strings.HasPrefix(address, "0.0.0.0:") || strings.HasPrefix(address, "[::]:")
}
