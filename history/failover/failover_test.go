package failover

import (
	"strconv"
	"testing"

	"pestle/history"
)

// traffic sends 200 messages from time 100 on, one every 10 ns. The edit may change the three events of each.
func traffic(edit func(n int, attempt, outcome, consume *history.Event)) *Watch {
	w := New(100, []string{"p"}, []string{"c"})
	for n := range 200 {
		id, at := "p-"+strconv.Itoa(n), int64(100+10*n)
		attempt := history.Event{T: at, Src: "p", Ev: history.Attempt, ID: id, Try: 1}
		outcome := history.Event{T: at + 1, Src: "p", Ev: history.Ack, ID: id}
		consume := history.Event{T: at + 2, Ev: history.Consume, ID: id, Channel: "c"}
		edit(n, &attempt, &outcome, &consume)
		if n%2 == 0 && n < Streak {
			w.Observe(&consume)
		}
		w.Observe(&attempt)
		w.Observe(&outcome)
		w.Observe(&consume)
	}
	return w
}

func TestAClientIsServedOnlyOnAllPartitions(t *testing.T) {
	for _, c := range []struct {
		name              string
		edit              func(n int, attempt, outcome, consume *history.Event)
		producer, channel bool
	}{
		{"all is served", func(int, *history.Event, *history.Event, *history.Event) {}, true, true},
		{"a failover", func(n int, _, outcome, consume *history.Event) {
			if n < 150 {
				outcome.Ev, consume.Channel = history.Unknown, ""
			}
		}, true, true},
		{"a partition takes nothing", func(n int, _, outcome, _ *history.Event) {
			if n%Streak == 0 {
				outcome.Ev = history.Fail
			}
		}, false, false},
		{"a partition delivers nothing", func(n int, _, _, consume *history.Event) {
			if n%3 == 0 {
				consume.Channel = ""
			}
		}, true, false},
		{"only earlier messages are acknowledged", func(_ int, attempt, _, _ *history.Event) { attempt.T = 99 }, false, false},
		{"some are aborted or deferred", func(n int, attempt, outcome, consume *history.Event) {
			switch n % 10 {
			case 0:
				outcome.Ev, outcome.What, consume.Channel = history.Fail, history.CauseAborted, ""
			case 1:
				attempt.Defer, consume.Channel = 1, ""
			}
		}, true, true},
	} {
		w := traffic(c.edit)
		if w.ServesProducer("p") != c.producer || w.ServesChannel("c") != c.channel {
			t.Errorf("%s: the producer is served: %t, and the channel: %t", c.name, w.ServesProducer("p"), w.ServesChannel("c"))
		}
	}
}

func TestOnlyABacklogGivesAChannelMoreTime(t *testing.T) {
	w := traffic(func(n int, _, _, consume *history.Event) {
		if n == 0 {
			consume.Channel = ""
		}
	})
	if since := w.WaitsSince("c", 1000); since != 100 {
		t.Errorf("after newer messages, the channel waits since %d", since)
	}
	for _, at := range []int64{3000, 4000} {
		w.Observe(&history.Event{T: at, Ev: history.Consume, ID: "p-old", Channel: "c"})
	}
	if since := w.WaitsSince("c", 1000); since != 2500 {
		t.Errorf("after an older message and its repeat, the channel waits since %d", since)
	}
}
