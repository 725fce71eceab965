package figures

import (
	"fmt"
	"testing"

	"pestle/history"
)

// partitioned sends a message every 100 ms from 1 s to 20 s, to three partitions in turn. The functions
// return the times of its acknowledgement and its delivery.
func partitioned(acked, delivered func(partition int, at int64) int64) script {
	const reader = "consumer-c-1"
	s := warm.note(1, reader, history.NoteStarted).fault(1, "kill", "broker-1", "", 2000, 30_000)
	for n := 2; n < 192; n++ {
		at := int64(800 + 100*n)
		e := history.Event{Src: "producer-1", Ev: history.Attempt, ID: fmt.Sprint("producer-1-", n), Try: 1}
		s = s.event(at, e)
		e.Ev, e.Pos = history.Ack, fmt.Sprint(n%3, "/", n/3)
		at = acked(n%3, at+1)
		s = s.event(at, e)
		e.Src, e.Ev, e.Channel = reader, history.Consume, "c"
		at = delivered(n%3, at+1)
		s = s.event(at, e)
		e.Ev = history.Finish
		s = s.event(at, e)
	}
	return s
}

func TestAServedPartitionHidesNoOther(t *testing.T) {
	prompt := func(_ int, at int64) int64 { return at }
	oneStalls := func(partition int, at int64) int64 {
		if partition == 0 && at > 2000 {
			return max(at, 12_000)
		}
		return at
	}
	// The consumer is three seconds behind, and reads 1.5 s of one partition before the next.
	inTurns := func(partition int, at int64) int64 {
		if at < 2000 {
			return at
		}
		return at/1500*1500 + 3000 + int64(partition)*500 + at%1500/3
	}
	for name, c := range map[string]struct {
		events              script
		producers, channels string
	}{
		"all are served":             {partitioned(prompt, prompt), "one-broker 1, any 1", "one-broker 1, any 1"},
		"one acknowledges nothing":   {partitioned(oneStalls, prompt), "one-broker 10000, any 10000", "one-broker 1, any 1"},
		"one delivers nothing":       {partitioned(prompt, oneStalls), "one-broker 1, any 1", "one-broker 9900, any 9900"},
		"a backlog is read in turns": {partitioned(prompt, inTurns), "one-broker 1, any 1", "one-broker 2666, any 2666"},
	} {
		f, _ := c.events.measure(3)
		if producers, channels := describeTimings(f, ProducerWait), describeTimings(f, ChannelWait); producers != c.producers || channels != c.channels {
			t.Errorf("%s: producers waited %q and channels %q, want %q and %q", name, producers, channels, c.producers, c.channels)
		}
	}
}
