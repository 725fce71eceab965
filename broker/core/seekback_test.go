package core

import (
	"testing"

	"pestle/broker/internal/tally"
	"pestle/broker/step"
)

func TestSeekBackwardsKeepsUnfinishedMessages(t *testing.T) {
	c := newPolicyRig(t, 3, step.Config{}, `{"max_attempts": 2, "backoff": "20s", "jitter": 0}`)
	c.must(1, setRetention(`{"max_age": "1h"}`))
	c.must(1, publishing(25_000, "delayed"))
	c.kills("failed")
	c.pass(4 * second)
	c.send("recent")
	c.wantConsumed("recent")
	c.wantSeek(seekTo(step.AtAge, uint64(2*second)), step.SeekCounts{Replayed: 1})
	c.wantSeek(seekTo(step.AtOffset, 2), step.SeekCounts{}) // as if the request were repeated
	c.failOver()
	c.wantConsumed("recent")
	c.pass(15 * second)
	cl := c.consumer(c.lead(), 1)
	cl.Requeue(c.receiveOne(cl, "failed"), 0)
	c.receiveOne(cl, "delayed")
	c.wantStored("t.dead", "failed") // Its first failure still counted.
	c.check()
}

func TestSeekToATimeKeepsDelayedMessagesOfAnIdleChannel(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"max_age": "1h"}`)
	c.must(1, publishing(10_000, "delayed"))
	c.pass(5 * second)
	c.wantSeek(seekTo(step.AtAge, uint64(second)), step.SeekCounts{})
	c.must(1, publishing(0, "waiting"))
	c.pass(2 * second)
	c.wantSeek(seekTo(step.AtAge, uint64(second)), step.SeekCounts{Skipped: 2}) // The channel is now behind that time.
	c.wantRemovals(tally.Removals{tally.Skipped: 2})
}

func TestSecondSeekShortensAReplay(t *testing.T) {
	c := retaining(t, 1, step.Config{}, `{"max_age": "1h"}`)
	c.must(1, publishing(5000, "delayed"))
	c.must(1, publishing(0, "a", "b", "c"))
	c.wantConsumed("a", "b", "c")
	c.wantSeek(seekTo(step.AtEarliest, 0), step.SeekCounts{Replayed: 3})
	c = c.restored(c.backup(1, nil))
	c.pass(6 * second)
	c.wantSeek(seekTo(step.AtOffset, 3), step.SeekCounts{Skipped: 2})
	c.wantConsumed("c", "delayed")
}

func TestSeekAtLevel2SkipsAndSaysSo(t *testing.T) {
	c := retaining(t, 1, step.Config{InitialLevel: 2}, `{"max_age": "1h"}`)
	c.must(1, publishing(5000, "delayed"))
	c.must(1, publishing(0, "a"))
	c.wantConsumed("a")
	c.wantSeek(seekTo(step.AtOffset, 1), step.SeekCounts{Skipped: 1, Replayed: 1})
}

func TestSeekBackwardsKeepsTheDelayedMessagesOfAReplay(t *testing.T) {
	for level, want := range map[uint8][]string{3: {"b", "c", "delayed"}, 4: {"c", "delayed"}} {
		c := retaining(t, 3, step.Config{InitialLevel: level}, `{"max_age": "1h"}`)
		c.must(1, publishing(0, "a"))
		c.must(1, publishing(5000, "delayed"))
		c.must(1, publishing(0, "b", "c"))
		c.must(1, seekTo(step.AtLatest, 0))
		c.wantSeek(seekTo(step.AtEarliest, 0), step.SeekCounts{Replayed: 4})
		c.wantSeek(seekTo(step.AtOffset, 3), step.SeekCounts{Skipped: int64(4 - len(want))})
		c.pass(6 * second)
		c.wantConsumed(want...)
		c.wantConsistent()
	}
}
