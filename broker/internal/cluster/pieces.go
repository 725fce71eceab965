package cluster

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"pestle/broker/internal/codec"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A data item that would occupy a link for too long travels as several Piece items, between which control
// items and other streams get their turns. If a piece is lost, the whole item is.

const (
	// maxItemBytes is the length of the largest item, which is that of the transport's largest frame.
	maxItemBytes = 96 << 20
	// pieceHead is the most bytes of a Piece before its data.
	pieceHead = 32
	// Frames can overtake each other, so a receiver keeps some unfinished items of each stream, and some pieces
	// behind a gap in each of them.
	maxPartialItems = 4
	maxEarlyPieces  = 4 * piecesPerWindow
	// The first pieces of an item wait partialTicks for the next one, or idleTicks if the peer is active,
	// but shows no sign of having more.
	idleTicks    = 20
	partialTicks = 2 * giveUpTicks
)

// waitingItem is a data item that waits for a link.
type waitingItem struct {
	stream Stream
	size   int                     // Estimate of the body's length.
	encode func(dst []byte) []byte // Appends the body; nil once body holds it.
	body   []byte
	id     uint64 // Number of the item in its pieces.
	sent   int    // Bytes of body that were sent in pieces.
}

func (x *waitingItem) appendTo(dst []byte) []byte {
	if x.encode != nil {
		return x.encode(dst)
	}
	return append(dst, x.body...)
}

// A relayed byte counts once more for each priceStep that the link's appends are late, up to maxPrice times.
const (
	priceStep = 50 * step.Millisecond
	maxPrice  = 16
)

// priceOf returns how many times the bytes of a stream count against its lane. Deliveries yield to late appends,
// because another follower commits the entries, so nothing else would keep the node from falling behind.
func (p *Peers) priceOf(l *link, s Stream) int {
	if s.Kind != Relay || p.Ticks >= l.lateUntil {
		return 1
	}
	return int(min(1+l.lateBy/priceStep, maxPrice))
}

// sendNext sends the item whose turn it is, or the next piece of it.
func (p *Peers) sendNext(l *link) {
	lane := l.waiting.Next()
	x := lane.First()
	if x.sent == 0 && x.size <= p.pieceBytes(l) {
		l.waiting.Charge(x.size * p.priceOf(l, x.stream))
		l.waiting.Shift(lane)
		p.sendOn(l, x.stream.Kind, x.size, x.appendTo)
		p.Spares.Put(x.body)
		return
	}
	if x.encode != nil {
		x.body = x.encode(p.Spares.Take(x.size))
		x.encode = nil
	}
	if x.sent == 0 {
		x.id = p.nextID()
	}
	data := x.body[x.sent:min(x.sent+p.pieceBytes(l), len(x.body))]
	p.sendOn(l, Piece, pieceHead+len(data), func(dst []byte) []byte {
		dst = codec.AppendUint(append(dst, x.stream.Kind), uint64(x.stream.Group))
		dst = binary.LittleEndian.AppendUint64(dst, x.id)
		dst = codec.AppendUint(codec.AppendUint(dst, uint64(len(x.body))), uint64(x.sent))
		return append(dst, data...)
	})
	l.waiting.Charge(len(data) * p.priceOf(l, x.stream))
	x.sent += len(data)
	if x.sent == len(x.body) {
		l.waiting.Shift(lane)
		p.Spares.Put(x.body)
	}
}

// partialItem holds the pieces of an item that have arrived.
type partialItem struct {
	stream Stream
	id     uint64
	size   uint64
	body   []byte       // The item up to its first gap.
	early  []earlyPiece // Pieces behind a gap, in the order of their offsets.
	grewAt uint64       // Tick of the last piece.
}

// earlyPiece is a piece that has overtaken an earlier one.
type earlyPiece struct {
	offset uint64
	data   []byte
}

// add records a piece, unless it is a duplicate.
func (x *partialItem) add(offset uint64, data []byte) {
	if offset > uint64(len(x.body)) {
		i, found := slices.BinarySearchFunc(x.early, offset, func(p earlyPiece, at uint64) int { return cmp.Compare(p.offset, at) })
		if !found && len(x.early) < maxEarlyPieces {
			x.early = slices.Insert(x.early, i, earlyPiece{offset, slices.Clone(data)})
		}
		return
	}
	if offset == uint64(len(x.body)) {
		x.body = append(x.body, data...)
	}
	for len(x.early) > 0 && x.early[0].offset == uint64(len(x.body)) {
		x.body = append(x.body, x.early[0].data...)
		x.early = slices.Delete(x.early, 0, 1)
	}
}

// partialOf returns the position in l.partial of the item with a number, and adds the item if it is new.
func (l *link) partialOf(stream Stream, id, size uint64) int {
	oldest, others := 0, 0
	for i := range slices.Backward(l.partial) {
		x := &l.partial[i]
		if x.stream != stream {
			continue
		}
		if x.id == id && x.size == size {
			return i
		}
		oldest = i
		others++
	}
	if others >= maxPartialItems {
		l.partial = slices.Delete(l.partial, oldest, oldest+1)
	}
	l.partial = append(l.partial, partialItem{stream: stream, id: id, size: size})
	return len(l.partial) - 1
}

// ReadLinkItem handles a Piece, a Mark or a Receipt. If a piece completes an item, it returns the item's kind
// and body, which the caller owns. Otherwise the kind is 0.
func (p *Peers) ReadLinkItem(from uint64, kind byte, body []byte) (wholeKind byte, whole []byte, err error) {
	l := p.linkTo(from)
	d := codec.Decoder{In: body}
	if kind == Piece {
		return p.readPiece(l, &d)
	}
	id := d.Fixed64()
	if kind == Mark && d.Err == nil {
		if id == l.lastMark { // The peer waits for a Receipt, perhaps to send the next piece.
			l.busyAt = p.Ticks
		}
		l.lastMark = id
		p.sendReceipt(from, id)
		return 0, nil, nil
	}
	peerTime := int64(d.Fixed64())
	if d.Err == nil {
		p.readReceipt(l, id, peerTime)
	}
	return 0, nil, d.Err
}

func (p *Peers) readPiece(l *link, d *codec.Decoder) (kind byte, whole []byte, err error) {
	stream := Stream{Kind: d.Byte(), Group: d.Uint32()}
	id, size, offset := d.Fixed64(), d.Uint(), d.Uint()
	switch {
	case d.Err != nil:
		return 0, nil, d.Err
	case !isData(stream.Kind) || stream.Group > state.MaxGroups:
		return 0, nil, errors.New("the piece belongs to no stream")
	case size > maxItemBytes || offset > size || uint64(len(d.In)) > size-offset:
		return 0, nil, errors.New("the piece lies outside its item")
	}
	i := l.partialOf(stream, id, size)
	x := &l.partial[i]
	p.makeRoom(x, len(d.In))
	x.add(offset, d.In)
	x.grewAt = p.Ticks
	if uint64(len(x.body)) < size {
		return 0, nil, nil
	}
	whole = x.body
	l.partial = slices.Delete(l.partial, i, i+1)
	return stream.Kind, whole, nil
}

// trustedGrowth limits the buffer of an unfinished item to this many times the bytes that have arrived.
const trustedGrowth = 16

// makeRoom gives an unfinished item room for more bytes and, if enough of it has arrived, for all the rest.
func (p *Peers) makeRoom(x *partialItem, more int) {
	need := min(len(x.body)+more, int(x.size))
	if need <= cap(x.body) {
		return
	}
	old := x.body
	x.body = append(p.Spares.Take(min(int(x.size), trustedGrowth*need)), old...)
	p.Spares.Put(old)
}

// isData reports whether items of a kind can form a Stream.
func isData(kind byte) bool {
	return kind == Raft || kind == Forward || kind == Messages || kind == GroupState || kind == Relay
}

// IsArriving reports whether a piece of a stream's unfinished item has arrived since the last tick.
func (p *Peers) IsArriving(s Stream) bool {
	for _, l := range p.links {
		for i := range l.partial {
			if l.partial[i].stream == s && l.partial[i].grewAt+1 >= p.Ticks {
				return true
			}
		}
	}
	return false
}

func (p *Peers) forgetPartialItems(l *link) {
	patience := uint64(partialTicks)
	if p.Ticks-l.busyAt >= idleTicks && p.HeardAfter(l.node, l.busyAt+idleTicks/2) {
		patience = idleTicks
	}
	l.partial = slices.DeleteFunc(l.partial, func(x partialItem) bool { return p.Ticks-x.grewAt >= patience })
}
