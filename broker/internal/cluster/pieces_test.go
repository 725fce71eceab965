package cluster

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"

	"pestle/broker/internal/codec"
	"pestle/broker/state"
)

func TestItemsInPiecesSurviveDuplicatedFrames(t *testing.T) {
	r := newLinkRig(t)
	r.copies = func(Frame) int { return 2 }
	r.send(appends, longBody('a'))
	r.send(appends, longBody('b'))
	r.finish()
	r.wantItems(item{Raft, longBody('a')}, item{Raft, longBody('b')})
}

func TestLateCopyOfAFirstPieceDoesNotRestartItsItem(t *testing.T) {
	r := newLinkRig(t)
	var first []byte
	r.copies = func(f Frame) int {
		if first == nil && hasKind(f, Piece) {
			first = f.Append(nil)
		}
		return 1
	}
	r.send(appends, longBody('a'))
	r.run(2)
	r.deliver(r.receiver, first)
	r.finish()
	r.wantItems(item{Raft, longBody('a')})
}

func TestOvertakenPieceStillCompletesItsItem(t *testing.T) {
	r := newLinkRig(t)
	var first []byte
	r.copies = func(f Frame) int {
		if first != nil || !hasKind(f, Piece) {
			return 1
		}
		first = f.Append(nil)
		return 0
	}
	r.send(appends, longBody('a'))
	r.finish()
	r.wantItems()
	r.deliver(r.receiver, first)
	r.wantItems(item{Raft, longBody('a')})
}

func TestPiecesOfSeveralStreamsInterleave(t *testing.T) {
	r := newLinkRig(t)
	long := bytes.Repeat(longBody('a'), 3)
	r.send(appends, long)
	r.send(Stream{Kind: Raft, Group: 2}, long[:len(long)*2/3])
	r.send(forwards, longBody('b'))
	r.finish()
	r.wantItems(item{Forward, longBody('b')}, item{Raft, long[:len(long)*2/3]}, item{Raft, long})
}

func TestLostPieceLosesItsWholeItem(t *testing.T) {
	for name, frame := range map[string]int{"the first piece": 1, "a later piece": 3} {
		t.Run(name, func(t *testing.T) {
			r := newLinkRig(t)
			r.lose(Piece, frame, frame)
			r.send(appends, longBody('a'))
			r.send(appends, longBody('b'))
			r.finish()
			r.wantItems(item{Raft, longBody('b')})
		})
	}
}

// The second item has the size of the first, and its pieces arrive from just where those of the first have ended.
func TestPiecesOfTwoItemsAreNeverMixed(t *testing.T) {
	for name, interrupt := range map[string]func(*linkRig){
		"the sender restarts": func(r *linkRig) {
			r.sender = newLinkEnd(senderID, 101)
			r.greet()
		},
		"the sender gives up": func(r *linkRig) {
			r.cut()
			r.run(giveUpTicks)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newLinkRig(t)
			r.lose(Piece, 2, math.MaxInt)
			r.send(appends, longBody('a'))
			r.carry(r.sender, r.receiver)
			interrupt(r)
			r.lose(Piece, 1, 1)
			r.send(appends, longBody('b'))
			r.send(appends, longBody('c'))
			r.finish()
			r.wantItems(item{Raft, longBody('c')})
		})
	}
}

func TestDiscardedItemDoesNotHoldUpItsStream(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	r.run(1)
	r.sender.Discard(receiverID, appends)
	r.send(appends, longBody('b'))
	r.finish()
	r.wantItems(item{Raft, longBody('b')})
}

func TestPiecesOfALostItemAreForgotten(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	r.run(1)
	if !r.receiver.IsArriving(appends) {
		t.Error("the item does not count as arriving")
	}
	r.cut()
	r.run(2)
	if r.receiver.IsArriving(appends) {
		t.Error("the item counts as arriving on a cut link")
	}
	r.receiver.Ticks += partialTicks
	if r.receiver.Leftover() == "" {
		t.Error("Leftover overlooks the overdue pieces")
	}
	r.run(1)
	if left := r.receiver.Leftover(); left != "" {
		t.Error(left)
	}
}

func encodePiece(s Stream, id, size, offset uint64, data string) []byte {
	body := binary.LittleEndian.AppendUint64(codec.AppendUint([]byte{s.Kind}, uint64(s.Group)), id)
	return append(codec.AppendUint(codec.AppendUint(body, size), offset), data...)
}

func TestInvalidLinkItemsAreRejected(t *testing.T) {
	for name, x := range map[string]item{
		"a short mark":             {Mark, make([]byte, idBytes-1)},
		"a short receipt":          {Receipt, make([]byte, 2*idBytes-1)},
		"a short piece":            {Piece, []byte{Raft, 1, 0}},
		"a piece of a piece":       {Piece, encodePiece(Stream{Kind: Piece}, 1, 1, 0, "a")},
		"a piece of no group":      {Piece, encodePiece(Stream{Kind: Raft, Group: state.MaxGroups + 1}, 1, 1, 0, "a")},
		"a piece of a huge item":   {Piece, encodePiece(appends, 1, maxItemBytes+1, 0, "a")},
		"a piece beyond the end":   {Piece, encodePiece(appends, 1, 2, 3, "a")},
		"a piece across the end":   {Piece, encodePiece(appends, 1, 2, 0, "abc")},
		"an offset that overflows": {Piece, encodePiece(appends, 1, 2, math.MaxUint64, "a")},
	} {
		if _, _, err := newLinkEnd(receiverID, 1).ReadLinkItem(senderID, x.kind, x.body); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

// No sequence of items makes a link miscount, yield an item that is no data, or stop sending.
func FuzzReadLinkItem(f *testing.F) {
	add := func(items ...item) {
		var in []byte
		for _, x := range items {
			in = append(codec.AppendUint(append(in, x.kind), uint64(len(x.body))), x.body...)
		}
		f.Add(in)
	}
	firstID := newLinkEnd(senderID, 100).nextID()
	add(item{Piece, encodePiece(appends, 1, 4, 0, "ab")}, item{Piece, encodePiece(appends, 1, 4, 2, "cd")})
	add(item{Piece, encodePiece(appends, 1, 4, 0, "ab")}, item{Piece, encodePiece(appends, 1, 9, 2, "cde")})
	add(item{Mark, make([]byte, idBytes)})
	for _, peerTime := range []uint64{0, math.MaxInt64, 1 << 63} {
		add(item{Receipt, binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, firstID+1), peerTime)})
	}
	long := longBody('a')
	f.Fuzz(func(t *testing.T, in []byte) {
		r := newLinkRig(t)
		r.send(appends, long)
		r.carry(r.sender, r.receiver)
		for _, x := range splitItems(in) {
			if x.kind != Piece && x.kind != Mark && x.kind != Receipt {
				continue
			}
			kind, whole, err := r.sender.ReadLinkItem(receiverID, x.kind, x.body)
			if kind != 0 && (err != nil || !isData(kind) || len(whole) > len(in)) {
				t.Fatalf("%v yields %v and the error %v", x, item{kind, whole}, err)
			}
			if wrong := r.sender.MiscountedLinks(); wrong != "" {
				t.Fatal(wrong)
			}
		}
		r.finish()
		r.wantItems(item{Raft, long})
	})
}
