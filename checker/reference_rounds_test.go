package checker

import (
	"fmt"
	"reflect"
	"runtime"
	"testing"

	"pestle/history/queue"
)

// checkRounds returns a checker that has seen one topic after another. Each has 50 messages, and the
// first three topics lose one. If apart is set, each topic has a round of its own.
func checkRounds(t *testing.T, topics int, apart bool) *Checker {
	c, lines, requests := New(Config{Exact: true}), uint64(0), 0
	add := func(records ...queue.Record) {
		for _, r := range records {
			e := queue.Encode(r)
			lines++
			e.Src, e.Seq, e.T = "harness", lines, int64(lines)*100_000_000
			if err := c.Observe(&e); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i := range topics {
		topic, conn := fmt.Sprint("side-", i), i+1
		if apart {
			conn, requests = 1, 0
		}
		add(&queue.Level{Least: 3, Most: 3}, &queue.Subscribe{Conn: conn, Topic: topic, Channel: "c", MsgTimeout: 2e9}, &queue.Subscribed{Conn: conn}, &queue.Ready{Conn: conn, Count: 1})
		for pos := range uint64(50) {
			requests++
			add(&queue.Request{N: requests, Op: queue.Publish, Topic: topic, First: requests, Count: 1}, &queue.Result{N: requests, Outcome: queue.OK, Partition: 1, Pos: pos})
			if i >= 3 || pos != 7 {
				add(&queue.Delivery{Conn: conn, Message: queue.Message{Number: requests, Pos: pos, Attempts: 1}}, &queue.Answer{Conn: conn, Verb: queue.Finish, Pos: pos})
			}
		}
		for range 10 { // time for the last publish to reach all brokers
			add(&queue.Ready{Conn: conn})
		}
		if add(&queue.Final{}, &queue.Audited{Topic: topic}, &queue.Closed{Conn: conn}); apart {
			add(&queue.RoundEnded{})
		}
	}
	return c
}

func TestRoundsAreJudgedLikeOneHistory(t *testing.T) {
	c := checkRounds(t, 5, true)
	apart, together := c.Verdict(), checkRounds(t, 5, false).Verdict()
	for i, got := range apart.Properties {
		want := together.Properties[i]
		if got.Status != want.Status || len(got.Violations) != len(want.Violations) || !reflect.DeepEqual(got.Counters, want.Counters) {
			t.Errorf("round by round: %+v\nat the end: %+v", got, want)
		}
		if got.Slug == Conservation && len(got.Violations) != 3 {
			t.Errorf("three lost messages give %+v", got.Violations)
		}
	}
	if !reflect.DeepEqual(apart, c.Verdict()) {
		t.Error("a verdict has changed the checker")
	}
}

func TestModelForgetsEndedRounds(t *testing.T) {
	heapAfter := func(rounds int) int64 {
		c := checkRounds(t, rounds, true)
		defer runtime.KeepAlive(c)
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	if few, many := heapAfter(5), heapAfter(105); many-few > 500<<10 { // their records take over 3 MiB
		t.Errorf("100 more rounds keep %d more bytes", many-few)
	}
}
