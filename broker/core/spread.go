package core

import (
	"cmp"

	"pestle/broker/internal/guard"
	"pestle/broker/state"
	"pestle/broker/step"
)

// jobWork is the work after which one step runs no more timers, and again the work after
// which it answers no more statistics requests. The rest follows in later steps, between
// which the node handles Raft's messages.
const jobWork = 5000

// expire runs the deadlines that have passed. If they are too many for one step, the Raft
// tick overtakes the rest, because the node would otherwise send no heartbeat until all have
// run.
func (c *Core) expire(now step.Time, fx *step.Effects) {
	for c.timerWork < jobWork {
		d, due := c.Deadlines.Passed(now.Mono)
		if !due {
			return
		}
		before := c.Work
		c.Work++
		d.What.Expire(now, fx)
		c.timerWork += c.Work - before
	}
	c.consensus.TickIfDue(now, fx)
}

// statsJob is a ReqStats request that has no response yet.
type statsJob struct {
	*step.Request
	stats *step.Stats // What has been collected so far; nil before the job starts.
	rest  []string    // Names of the topics that remain to be added to stats.
	// readUntil is the monotonic time until which the job waits for the timestamps of the
	// oldest messages, or 0 if it has not asked for them yet.
	readUntil int64
}

// manyTopics is the number of topics above which their statistics are collected over several
// steps. Up to it, all numbers of a response are from the same moment.
const manyTopics = 1000

// answerStatsRequests works on the pending ReqStats requests, in order. It runs at the end of
// a step, when the state is consistent. Brief requests never wait for full ones, and a node
// that is stopping leaves nothing for later.
func (c *Core) answerStatsRequests(fx *step.Effects) {
	begin := c.Work
	spent := func() bool { return c.Work-begin >= jobWork && c.Stopping == step.Serving }
	waiting, wake := c.statsRequests[:0], c.Now.Mono+oldestPatience
	for _, job := range c.statsRequests {
		if c.awaitsOldest(&job, fx) {
			waiting, wake = append(waiting, job), min(wake, job.readUntil)
			continue
		}
		if !c.collectStats(&job, spent) {
			waiting, wake = append(waiting, job), c.Now.Mono+1
			continue
		}
		fx.Add(step.Effect{Kind: step.FxReply, Request: job.ID, Reply: &step.Reply{Stats: job.stats}})
	}
	clear(c.statsRequests[len(waiting):])
	if c.statsRequests = waiting; len(waiting) > 0 {
		c.Deadlines.Set(&c.statsLater, wake, step.Wake{})
	}
}

// oldestPatience is how long statistics wait for the disk. They must also be available while
// the disk hangs.
const oldestPatience = 100 * step.Millisecond

// awaitsOldest reports whether a job has to wait for the timestamps of the channels' oldest
// messages. Its first call for a job starts to read them.
func (c *Core) awaitsOldest(job *statsJob, fx *step.Effects) bool {
	if job.Brief || job.stats != nil || !c.Recovered || c.Stopping != step.Serving {
		return false
	}
	if job.readUntil == 0 {
		job.readUntil = c.Now.Mono + oldestPatience
		if t := c.Meta.ByName[job.Topic]; t != nil {
			c.delivery.ReadOldest([]*state.Topic{t}, fx)
		} else if job.Topic == "" {
			c.delivery.ReadOldest(c.Meta.Topics, fx)
		}
	}
	return c.delivery.OldestReads > 0 && c.Now.Mono < job.readUntil
}

// collectStats continues a job until the step's budget is spent, and reports whether the job
// is complete. The numbers of one topic are always from the same moment.
func (c *Core) collectStats(job *statsJob, spent func() bool) bool {
	switch {
	case job.Brief:
		job.stats = c.briefStats()
	case job.stats != nil:
	case spent():
		return false
	case job.Topic != "" || len(c.Meta.Topics) <= cmp.Or(c.Config.Thresholds.ManyTopics, manyTopics) || !c.Recovered:
		job.stats = c.stats(job.Topic, job.Channel)
	default:
		c.Config.Guards.Add(guard.ManyTopics)
		const noTopic = " " // No topic has this name.
		job.stats, job.rest = c.stats(noTopic, ""), make([]string, len(c.Meta.Topics))
		job.stats.Topics = make([]step.TopicStats, 0, len(job.rest))
		for i, t := range c.Meta.Topics {
			job.rest[i] = t.Name
		}
	}
	for ; len(job.rest) > 0 && !spent(); job.rest = job.rest[1:] {
		c.Work++
		if t := c.Meta.ByName[job.rest[0]]; t != nil {
			job.stats.Topics = append(job.stats.Topics, c.topicStats(t, job.Channel))
		}
	}
	return len(job.rest) == 0
}
