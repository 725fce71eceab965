package cluster

import (
	"math"
	"strings"

	"pestle/broker/internal/codec"
	"pestle/broker/step"
)

// A node tells its peers where clients can reach it, so that any node can answer lookups. The
// addresses follow the version in the body of a Hello:
//
//	whether the node takes new clients, 1 byte
//	length and bytes of the host · length and bytes of the machine's name
//	TCP port · HTTP port · HTTPS port
//
// They are not replicated: they matter only while the node is alive, and it repeats them in
// every announcement.

// listedTicks is the silence after which a peer no longer counts as serving. It is measured
// with the clock, in units of Config.Tick, because a busy node's ticks come late.
const listedTicks = 100

// advertisement is what a node says about its service to clients.
type advertisement struct {
	step.Advertised
	serving bool
}

// Advertise sets the addresses at which clients reach this node. A node that has none
// announces nothing, and is in no directory.
func (p *Peers) Advertise(a step.Advertised) {
	p.own = advertisement{Advertised: a, serving: true}
	p.announced = Levels{} // The next Flush announces the change.
}

// Withdraw tells the peers at once that this node takes no new clients.
func (p *Peers) Withdraw() {
	if p.own.serving {
		p.own.serving, p.announced = false, Levels{}
	}
}

// Withdrawn reports whether this node has stopped taking new clients.
func (p *Peers) Withdrawn() bool { return p.own.Host != "" && !p.own.serving }

// appendTo appends the encoded advertisement to the body of a Hello.
func (a advertisement) appendTo(body []byte) []byte {
	if a.Host == "" {
		return body
	}
	body = codec.AppendWord(codec.AppendWord(append(body, byte(codec.Bit(a.serving))), a.Host), a.Hostname)
	for _, port := range [...]uint16{a.TCPPort, a.HTTPPort, a.HTTPSPort} {
		body = codec.AppendUint(body, uint64(port))
	}
	return body
}

// decodeAdvertisement returns the advertisement at the start of in, or the zero value if
// there is no valid one. It ignores trailing fields of later releases.
func decodeAdvertisement(in []byte) (a advertisement) {
	if len(in) == 0 {
		return a
	}
	d := codec.Decoder{In: in}
	a.serving, a.Host, a.Hostname = d.Byte() != 0, printable(d.Text(step.MaxHost)), printable(d.Text(step.MaxHost))
	for _, port := range [...]*uint16{&a.TCPPort, &a.HTTPPort, &a.HTTPSPort} {
		n := d.Uint()
		if n > math.MaxUint16 {
			return advertisement{}
		}
		*port = uint16(n)
	}
	if d.Err != nil || a.Host == "" {
		return advertisement{}
	}
	return a
}

// printable replaces the characters of a peer's text that must not reach a terminal.
func printable(text string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' {
			return '?'
		}
		return c
	}, text)
}
