package relay

import (
	"bytes"
	"reflect"
	"testing"

	"pestle/broker/internal/delivery"
	"pestle/history/random"
)

func sampleRecords() []record {
	claim := delivery.Claim{Epoch: 2, Offset: 1 << 40, Attempts: 3}
	at := delivery.Claim{Offset: 9}
	return []record{
		{verb: verbSubscribe, tap: 1, key: delivery.KeyOf(3, 4), conn: 5, name: 6, timeout: 60_000, flag: true},
		{verb: verbClaim, tap: 1, claim: claim},
		{verb: verbFinished, key: 7, claim: claim, count: 100},
		{verb: verbReported},
		{verb: verbCredit, tap: 1, ready: 10, received: 4, count: 6, bytes: 1 << 20},
		{verb: verbRevoke, tap: 1, received: 4},
		{verb: verbFinish, tap: 1, claim: at},
		{verb: verbFinishLate, tap: 1, claim: at},
		{verb: verbRequeue, tap: 1, claim: at, timeout: 90_000},
		{verb: verbTimeOut, tap: 1, claim: at},
		{verb: verbLeave, tap: 1, flag: true},
		{verb: verbPing},
		{verb: verbPostpone, tap: 1, claim: at, timeout: 90_000},
		{verb: verbReject, tap: 1, claim: at, reason: "no such customer"},
		{verb: verbMessage, tap: 1, round: 2, claim: claim, reported: 2, logTime: 1e18, sum: 77, stored: []byte("body")},
		{verb: verbReferences, tap: 1, flag: true},
		{verb: verbHungry, tap: 1, flag: true},
		{verb: verbDropped, tap: 1},
		{verb: verbLate, tap: 1, claim: at, flag: true},
	}
}

func TestRecordsSurviveEncoding(t *testing.T) {
	for _, want := range sampleRecords() {
		if got, err := decodeRecord(want.appendTo(nil)[4:]); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v (%v), want %+v", got, err, want)
		}
	}
}

// FuzzSegment passes two arbitrary segments to a stream. Every record that decodes must
// encode to something that decodes to the same record.
func FuzzSegment(f *testing.F) {
	for _, r := range sampleRecords() {
		data := r.appendTo(nil)
		first, second := segment{kind: toLeader, at: 3, data: data[3:]}, segment{kind: toHome, data: data[:5]}
		f.Add(first.appendTo(nil), second.appendTo(nil))
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var s stream
		s.write(&record{verb: verbPing})
		s.nextSegment(maxWindow)
		for _, in := range [][]byte{first, second} {
			x, err := decodeSegment(in)
			if err != nil {
				continue
			}
			s.acknowledge(x.ack)
			s.accept(x.at, x.data)
			for body, ok := s.next(); ok; body, ok = s.next() {
				r, err := decodeRecord(body)
				if err != nil {
					continue
				}
				if again, err := decodeRecord(r.appendTo(nil)[4:]); err != nil || !reflect.DeepEqual(again, r) {
					t.Fatalf("%+v became %+v (%v)", r, again, err)
				}
			}
		}
	})
}

func TestStreamOverALossyLink(t *testing.T) {
	const window, count = 40 << 10, 200
	body := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, 1+i*i*i%60_000) }
	dice := random.New(1)
	sender, receiver := stream{isCopied: true}, stream{isCopied: true}
	var underway []piece
	written, got := 0, 0
	for tick := 0; got < count; tick++ {
		if tick > 20_000 {
			t.Fatalf("only %d records arrived", got)
		}
		for ; written < count && len(sender.out) < 3*window; written++ {
			sender.write(&record{verb: verbMessage, stored: body(written)})
		}
		for at, data, ok := sender.nextSegment(window); ok; at, data, ok = sender.nextSegment(window) {
			for range dice.Below(3) { // lost, sent once or duplicated
				underway = append(underway, piece{at, bytes.Clone(data)})
			}
		}
		if sender.sent-sender.acked > window {
			t.Fatalf("%d bytes are unacknowledged", sender.sent-sender.acked)
		}
		for len(underway) > 0 && dice.Below(4) > 0 {
			i := dice.Below(int64(len(underway)))
			receiver.accept(underway[i].at, underway[i].data)
			underway = append(underway[:i], underway[i+1:]...)
			for in, ok := receiver.next(); ok; in, ok = receiver.next() {
				if r, err := decodeRecord(in); err != nil || !bytes.Equal(r.stored, body(got)) {
					t.Fatalf("record %d is wrong: %v", got, err)
				}
				got++
			}
		}
		if _, _, ok := receiver.nextSegment(window); ok && dice.Below(3) > 0 {
			sender.acknowledge(receiver.received)
		}
		sender.tick()
		receiver.tick()
	}
}

func TestWindowOfAStreamFollowsItsPace(t *testing.T) {
	const window = maxWindow
	s := stream{isCopied: true}
	// send returns the bytes that leave without an acknowledgement, and then acknowledges them.
	send := func() (bytes int) {
		s.write(&record{verb: verbMessage, stored: make([]byte, 2*maxGrowth*window-len(s.out))})
		_, data, _ := s.nextSegment(window)
		s.acknowledge(s.sent)
		return len(data)
	}
	for range 2 * maxGrowth {
		if n := send(); n != window {
			t.Fatalf("a new stream sends %d bytes at once", n)
		}
	}
	s.tick()
	if n := send(); n != maxGrowth*window {
		t.Errorf("a fast stream sends %d bytes at once", n)
	}
	s.tick()
	s.tick()
	if n := send(); n != window {
		t.Errorf("a stream that has paused sends %d bytes at once", n)
	}
	for len(s.out) > 0 {
		s.nextSegment(window)
		s.acknowledge(s.sent)
	}
	s.tick()
	s.tick()
	if held := max(cap(s.out), cap(s.buffer)); held > window {
		t.Errorf("an idle stream holds %d bytes", held)
	}
}
