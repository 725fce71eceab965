package network

import (
	"slices"
	"testing"

	"pestle/sim/internal/schedule"
)

// framesRig has running processes on the hosts 1 to 3. A link takes 1 ms.
type framesRig struct {
	*Frames
	arrivals []frameArrival
}

type frameArrival struct {
	at     int64
	number byte
}

func newFramesRig(p Profile) *framesRig {
	p.MinLatency = millisecond
	r := &framesRig{Frames: NewFrames(New(schedule.New(1), 0, 1, p), 1)}
	for h := Host(1); h <= 3; h++ {
		r.Start(h)
	}
	return r
}

func (r *framesRig) now() int64 { return r.network.queue.Now() }

// send sends a frame that takes the given bytes on the link, and starts with its number.
func (r *framesRig) send(from, to Host, number byte, size int) {
	data := make([]byte, size-frameHeader)
	data[0] = number
	r.Send(r.now(), Packet{From: from, To: to, Data: data})
}

func (r *framesRig) pass(d int64) {
	q := r.network.queue
	end := q.Now() + d
	for ev, ok := q.Take(end); ok; ev, ok = q.Take(end) {
		if p, arrived := r.Step(ev); arrived {
			r.arrivals = append(r.arrivals, frameArrival{ev.At, p.Data[0]})
		}
	}
}

func (r *framesRig) want(t *testing.T, numbers ...byte) {
	t.Helper()
	var got []byte
	for _, a := range r.arrivals {
		got = append(got, a.number)
	}
	if !slices.Equal(got, numbers) {
		t.Fatalf("the frames %v arrived, want %v", got, numbers)
	}
}

func (r *framesRig) wantTime(t *testing.T, i int, about int64) {
	t.Helper()
	if at := r.arrivals[i].at; at < about-50*millisecond || at > about+50*millisecond {
		t.Errorf("frame %d arrived after %d ms, want about %d ms", r.arrivals[i].number, at/millisecond, about/millisecond)
	}
}

func TestFramesKeepTheirOrderAndArriveOnce(t *testing.T) {
	r := newFramesRig(Profile{MeanLatency: 5 * millisecond})
	r.network.Impose(0, 1, 1, 2, Condition{ReorderPermille: 300, ReorderBy: 50 * millisecond, DuplicatePermille: 500})
	var sent []byte
	for i := range byte(200) {
		r.send(1, 2, i, 100)
		r.pass(millisecond)
		sent = append(sent, i)
	}
	r.pass(second)
	r.want(t, sent...)
}

func TestASmallFrameWaitsBehindALargeOne(t *testing.T) {
	r := newFramesRig(Profile{BytesPerSecond: 100_000})
	r.send(1, 2, 1, 1_000_000)
	r.send(1, 2, 2, 100)
	r.pass(20 * second)
	r.want(t, 1, 2)
	r.wantTime(t, 1, 10*second)
}

func TestStreamsShareALimitEqually(t *testing.T) {
	for _, x := range []struct {
		name     string
		sharing  Sharing
		from, to Host // of the second stream
		takes    int64
	}{
		{"each link has its own", PerLink, 3, 2, second},
		{"one receiver", PerReceiver, 3, 2, 2 * second},
		{"two receivers", PerReceiver, 1, 3, second},
		{"one sender", PerSender, 1, 3, 2 * second},
		{"two senders", PerSender, 3, 2, second},
	} {
		t.Run(x.name, func(t *testing.T) {
			r := newFramesRig(Profile{})
			r.SetLimit(Limit{BytesPerSecond: 100_000, Sharing: x.sharing, Hosts: []Host{1, 2, 3}})
			r.send(1, 2, 1, 100_000)
			r.send(x.from, x.to, 1, 100_000)
			r.pass(5 * second)
			r.want(t, 1, 1)
			r.wantTime(t, 0, x.takes)
			r.wantTime(t, 1, x.takes)
		})
	}
}

func TestAFullQueueDropsFrames(t *testing.T) {
	r := newFramesRig(Profile{})
	r.send(1, 2, 1, MaxQueued-100)
	r.send(1, 2, 2, 101)
	r.send(1, 2, 3, 100)
	r.pass(second)
	r.want(t, 1, 3)
}

func TestFramesDuringAFault(t *testing.T) {
	for _, x := range []struct {
		name  string
		fault Condition
		lasts int64
		want  []byte
	}{
		{"a short cut delays", Condition{Cut: true}, 3 * second, []byte{1, 2, 3}},
		{"a long cut breaks the connection", Condition{Cut: true}, 5 * second, []byte{1, 3}},
		{"a jam delays", Condition{HeldUntil: 3 * second}, 2 * second, []byte{1, 2, 3}},
		{"a refusal breaks the connection", Condition{Refused: true}, second, []byte{1, 3}},
		{"a loss drops", Condition{LossPermille: 1000}, second, []byte{1, 3}},
	} {
		t.Run(x.name, func(t *testing.T) {
			r := newFramesRig(Profile{})
			r.send(1, 2, 1, 100)
			r.pass(second)
			r.network.Impose(r.now(), 1, 1, 2, x.fault)
			r.send(1, 2, 2, 100)
			r.pass(x.lasts - 1)
			r.want(t, 1)
			r.network.Lift(r.now(), 1, 1, 2)
			r.send(1, 2, 3, 100)
			r.pass(second)
			r.want(t, x.want...)
		})
	}
}

func TestARestartedReceiverGetsNoFrameOfTheOldConnection(t *testing.T) {
	for _, power := range []bool{false, true} {
		r := newFramesRig(Profile{})
		r.send(1, 2, 1, 100)
		r.pass(second)
		r.send(1, 2, 2, 100)
		r.Exit(r.now(), 2, power)
		r.Start(2)
		r.pass(second)
		r.send(1, 2, 3, 100) // after a power loss, this is how the sender learns of it
		r.pass(second)
		r.send(1, 2, 4, 100)
		r.pass(second)
		if power {
			r.want(t, 1, 4)
		} else {
			r.want(t, 1, 3, 4)
		}
	}
}

func TestTheKernelSendsWhatItHasAcceptedFromAKilledSender(t *testing.T) {
	r := newFramesRig(Profile{BytesPerSecond: 100_000, Window: 1500})
	r.send(1, 2, 1, 100)
	r.pass(second)
	r.send(1, 2, 2, 1000)
	r.send(1, 2, 3, 1000)
	r.Exit(r.now(), 1, false)
	r.pass(second)
	r.want(t, 1, 2)
}

func TestANewConnectionOvertakesAnOldOne(t *testing.T) {
	r := newFramesRig(Profile{})
	r.send(1, 2, 1, 100)
	r.pass(second)
	r.network.Impose(r.now(), 1, 1, 2, Condition{Delay: 300 * millisecond})
	r.send(1, 2, 2, 100)
	r.pass(millisecond)
	r.network.Lift(r.now(), 1, 1, 2)
	r.Reset(r.now(), 1)
	r.send(1, 2, 3, 100) // the sender waits to reconnect
	r.pass(2 * minPause)
	r.send(1, 2, 4, 100)
	r.pass(second)
	r.want(t, 1, 4, 2)
}
