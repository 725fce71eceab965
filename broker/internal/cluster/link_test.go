package cluster

import (
	"math"
	"testing"

	"pestle/broker/internal/replica"
)

func TestControlItemOvertakesWaitingData(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	r.lose(Receipt, 1, math.MaxInt)
	r.run(10)
	r.sender.Send(receiverID, Transfer, []byte("control"))
	r.run(1)
	r.wantItems(item{Transfer, []byte("control")})
}

func TestShortItemOvertakesOnlyOtherStreams(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	r.send(appends, []byte("same stream"))
	r.run(1)
	r.send(forwards, []byte("other stream"))
	r.finish()
	r.wantItems(item{Forward, []byte("other stream")}, item{Raft, longBody('a')}, item{Raft, []byte("same stream")})
}

func TestWindowHoldsDataUntilAReceiptArrives(t *testing.T) {
	const size, count = 1 << 10, 16 * linkSpare >> 10
	r := newLinkRig(t)
	r.lose(Receipt, 1, math.MaxInt)
	for range count {
		r.send(appends, make([]byte, size))
	}
	r.run(10)
	if got := len(r.receiver.items) * size; got == 0 || got > linkSpare+size {
		t.Errorf("%d bytes have left without a receipt, and the window has %d", got, linkSpare)
	}
	r.copies = nil
	r.finish()
	if got := len(r.receiver.items); got != count {
		t.Errorf("%d of %d items have arrived", got, count)
	}
}

func TestLinkRecoversFromLostMarksAndReceipts(t *testing.T) {
	t.Run("receipts", func(t *testing.T) {
		r := newLinkRig(t)
		r.lose(Receipt, 2, 6)
		r.send(appends, longBody('a'))
		r.finish()
		r.wantItems(item{Raft, longBody('a')})
	})
	t.Run("marks", func(t *testing.T) {
		r := newLinkRig(t)
		r.lose(Mark, 1, 5)
		r.send(appends, []byte("short"))
		r.finish()
		r.wantItems(item{Raft, []byte("short")})
	})
}

func TestReceiptForAnEarlierIncarnationConfirmsNothing(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	r.carry(r.sender, r.receiver) // The receipts are still to be sent.
	r.sender = newLinkEnd(senderID, 101)
	r.send(appends, longBody('b'))
	r.cut()
	r.carry(r.sender, r.receiver)
	before := r.sender.linkTo(receiverID).underWay
	r.copies = nil
	r.carry(r.receiver, r.sender)
	if r.sender.seen[Receipt] == 0 {
		t.Fatal("no receipt has arrived")
	}
	if after := r.sender.linkTo(receiverID).underWay; after != before {
		t.Errorf("the bytes under way fall from %d to %d", before, after)
	}
}

func TestDataForASilentPeerIsDropped(t *testing.T) {
	r := newLinkRig(t)
	r.cut()
	r.send(appends, longBody('a'))
	r.run(1)
	if !r.sender.IsMoving(receiverID, appends) {
		t.Error("the stream counts as stuck at once")
	}
	r.run(replica.ElectionTicks)
	if r.sender.IsMoving(receiverID, appends) {
		t.Error("the stream counts as moving after an election timeout")
	}
	if r.sender.Leftover() == "" {
		t.Error("Leftover overlooks the waiting item")
	}
	r.run(giveUpTicks)
	if left := r.sender.Leftover(); left != "" {
		t.Error(left)
	}
	r.copies = nil
	r.send(appends, longBody('b'))
	r.finish()
	r.wantItems(item{Raft, longBody('b')})
}

func TestSlowLinkThatDeliversIsNotGivenUp(t *testing.T) {
	r := newLinkRig(t)
	r.send(appends, longBody('a'))
	for range 4 {
		r.lose(Receipt, 1, math.MaxInt)
		r.run(giveUpTicks / 2)
		r.lose(Receipt, 2, math.MaxInt)
		r.run(markTicks + 1)
	}
	if !r.sender.IsWaiting(receiverID, appends) {
		t.Fatal("the item no longer waits")
	}
	r.copies = nil
	r.finish()
	r.wantItems(item{Raft, longBody('a')})
}

func TestMiscountedFindsAWrongTotal(t *testing.T) {
	for name, damage := range map[string]func(*link){
		"bytes under way":     func(l *link) { l.underWay++ },
		"a forgotten mark":    func(l *link) { l.marks = l.marks[1:] },
		"an overlong item":    func(l *link) { l.partial = []partialItem{{size: 1, body: []byte("ab")}} },
		"too many unfinished": func(l *link) { l.partial = make([]partialItem, maxPartialItems+1) },
	} {
		r := newLinkRig(t)
		r.send(appends, longBody('a'))
		r.carry(r.sender, r.receiver)
		damage(r.sender.linkTo(receiverID))
		if r.sender.MiscountedLinks() == "" {
			t.Errorf("%s: the recount finds nothing", name)
		}
	}
}

// A new leader probes a node that is gone. Those bytes are no leak unless the link fails to give them up.
func TestBytesUnderWayToASilentPeerAreLeftOverOnlyWhenOverdue(t *testing.T) {
	r := newLinkRig(t)
	r.cut()
	r.send(appends, []byte("probe"))
	r.run(1)
	if r.sender.Leftover() == "" {
		t.Error("Leftover overlooks the bytes under way to an active peer")
	}
	r.run(replica.ElectionTicks)
	if left := r.sender.Leftover(); left != "" {
		t.Error(left)
	}
	r.sender.linkTo(receiverID).stuck = giveUpTicks
	if r.sender.Leftover() == "" {
		t.Error("Leftover overlooks the bytes that the link should have given up")
	}
}
