//det:ring0

package scenarios

import (
	"cmp"
	"slices"
	"strings"

	"pestle/history/random"
	"pestle/systems/target"
)

// feature is a client behaviour or target configuration that is enabled in only some seeds
// (swarm testing). Enabling everything at once would hide bugs that one behaviour exposes
// on its own. All of a feature's random choices are stored in the plan.
type feature struct {
	name string // Key under features in a scenario, and the name listed in a plan.

	// stream is the name from which the feature's PRNG is seeded. Changing it would change
	// the plans of existing seeds, so it stays the same even if the feature is renamed.
	stream string

	needsInFlight bool // Whether the feature affects only consumers with more than one message in flight.
	uncounted     bool // Whether the feature is exempt from few.features.

	about string
	apply func(r *random.Stream, p *Plan)
}

// key returns the key from which the feature's PRNG streams are derived.
func (f feature) key() []string { return []string{"feature", f.stream} }

// features lists the optional client behaviours and target configurations that a seed can
// enable. Each is a key under "features" in a scenario. One that only some systems support
// is also listed in target.Capabilities.
func features() []feature {
	return append([]feature{
		{name: "batches", stream: "batches", about: "Producers publish batches of 2 to 100 messages (MPUB).", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.BatchPermille, p.BatchMax = r.Between(300, 800), r.Between(2, 100)
		})},
		{name: "edges", stream: "edges", about: "Some payloads are empty, have one byte, or have the maximum size that the target accepts.", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.EdgePermille = r.Between(2, 20)
		})},
		{name: "mistakes", stream: "mistakes", about: "Producers occasionally send an invalid publish while earlier messages are waiting for a response. The broker is expected to refuse it.", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.Pending = max(p.Pending, int(r.Between(4, 16)))
			p.MistakePermille = r.Between(10, 60)
		})},
		{name: "near-limits", stream: "near-limits", about: "The target has low limits on message and batch sizes. Clients send some messages exactly at the limit, and request the maximum number of messages in flight.", apply: func(r *random.Stream, p *Plan) {
			if !Own(p.Target) {
				return
			}
			largest := r.Between(4, 32) << 10
			knobs(p).Largest = largest
			eachProducer(func(r *random.Stream, x *Producer) {
				x.Largest, x.EdgePermille, x.MistakePermille = largest, r.Between(10, 100), r.Between(0, 20)
				x.BatchPermille, x.BatchMax = r.Between(200, 800), r.Between(2, 10)
			})(r, p)
		}},
		{name: noHeartbeats, stream: "no-heartbeats", about: "Producers disable heartbeats, and go idle for long periods (see features.silence).", apply: func(r *random.Stream, p *Plan) {
			silence(r, p)
			eachProducer(func(_ *random.Stream, x *Producer) { x.Mute = true })(r, p)
		}},
		{name: "other-topics", stream: "other-topics", about: "Producers also publish to other topics, which have no consumers.", apply: eachProducer(func(r *random.Stream, x *Producer) {
			x.AsidePermille = r.Between(10, 100)
		})},
		{name: "tenants", stream: "tenants", about: "Topics are spread over 1 to 4 Raft groups. In simulation, background clients also create, use, pause, empty and delete their own topics. These clients time their actions to coincide with faults, or with a broker reaching rarely executed code.", apply: func(r *random.Stream, p *Plan) {
			if Own(p.Target) {
				p.Workload.Tenants, knobs(p).Groups = int(r.Between(1, maxTenants)), r.Between(1, maxGroups)
			}
		}},
		{name: neighbours, stream: "neighbours", about: "Two background clients use each broker. One keeps a message in an ephemeral channel. The other publishes messages with delays of hours, some above the broker's limit. Not available in simulation.", apply: func(_ *random.Stream, p *Plan) {
			p.Workload.Neighbours.Regular = true
		}},
		{name: stalledUploads, stream: "stalled-uploads", about: "Between 100 and 200 connections repeatedly start to upload a batch of the maximum size, and stall before its last byte. Not available in simulation.", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Neighbours.Stalled = r.Between(maxStalled/2, maxStalled)
		}},
		{name: unreadBacklog, stream: "unread-backlog", about: "Before the run, another topic receives between a thousand and 6 million messages. No consumer reads them, and the broker is expected to keep them all. Not available in simulation.", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Neighbours.Backlog = maxBacklog >> (2 * r.Below(7))
		}},
		{name: "large-messages", stream: "large-messages", about: "Many messages are so large that a few of them fill a journal file or a client's output buffer.", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.MaxSize = int(r.Between(8, 24) << 10)
		})},
		{name: "huge-messages", stream: "huge-messages", about: "The first producer's largest messages have between 64 and 878 KiB, the more the lower its rate is. They fill several storage files of a system with default sizes.", apply: func(r *random.Stream, p *Plan) {
			x, bytesPerSecond := &p.Workload.Producers[0], r.Between(200, 400)<<10
			x.MaxSize = max(x.MaxSize, 64<<10, int(min(maxPayload, 2*bytesPerSecond*x.Interval/second)))
		}},
		{name: "stragglers", stream: "stragglers", about: "Journal files are small, and most messages are finished immediately, but a few stay unfinished in old files for a long time.", apply: func(r *random.Stream, p *Plan) {
			smallFiles(r, p)
			eachProducer(func(r *random.Stream, p *Producer) {
				p.DeferPermille = r.Between(5, 40)
				p.DeferMin, p.DeferMax = r.Between(4000, 8000)*millisecond, r.Between(10_000, 20_000)*millisecond
			})(r, p)
		}},
		{name: "long-deferrals", stream: "long-deferrals", about: "Messages are deferred long enough to span restarts, and many become due at the same moment.", apply: func(r *random.Stream, p *Plan) {
			together := r.Between(0, 3) * second
			eachProducer(func(r *random.Stream, p *Producer) {
				p.DeferPermille = r.Between(50, 400)
				p.DeferMin, p.DeferMax, p.DeferTogether = r.Between(500, 3000)*millisecond, r.Between(3000, 8000)*millisecond, together
			})(r, p)
		}},
		{name: "far-deferrals", stream: "far-deferrals", about: "A few messages are deferred for 20 to 60 minutes. The run does not wait for them.", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.FarPermille = r.Between(5, 40)
		})},
		{name: "silence", stream: "silence", about: "In quiet windows (periods without faults), producers go idle for longer than phases.recovery, send one message, and go idle again. The run also stays idle for a while after the drain.", apply: silence},
		{name: patience, stream: "patience", about: "Clients wait longer for a response than the target's own internal timeout.", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Timeout, p.Workload.Tries = r.Between(5500, 8000)*millisecond, min(p.Workload.Tries, 2)
		}},
		{name: "work", stream: "work", about: "Consumers take time to process messages, and finish them out of order.", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				if c := &p.Workload.Consumers[i]; c.InFlight > 1 {
					c.WorkPermille, c.WorkMax = r.Between(50, 200), r.Between(10, 300)*millisecond
				} else { // a consumer with one message in flight must work fast to keep up
					c.WorkPermille, c.WorkMax = 1000, r.Between(2, 20)*millisecond
				}
			}
		}},
		{name: "touches", stream: "touches", needsInFlight: true, about: "The message timeout is short. Consumers work on a message for longer than the timeout, and extend it (TOUCH).", apply: shortLeases(func(r *random.Stream, c *Consumer) {
			c.TouchPermille = r.Between(50, 1000)
		})},
		{name: "late-answers", stream: "late-answers", needsInFlight: true, about: "The message timeout is short. Consumers respond to some deliveries just before or after they time out, and occasionally stop accepting messages (RDY 0).", apply: shortLeases(func(r *random.Stream, c *Consumer) {
			c.LatePermille, c.Again = r.Between(50, 500), int(r.Between(1, 4))
			c.ReadyEvery = r.Between(200, 2000) * millisecond
		})},
		{name: "again", stream: "again", needsInFlight: true, about: "Consumers requeue or ignore redelivered messages too, not only first deliveries.", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.Again = int(r.Between(2, 5))
			c.RequeuePermille, c.ForgetPermille = r.Between(100, maxRequeuePermille), r.Between(5, 50)
		})},
		{name: "credit", stream: "credit", needsInFlight: true, about: "Consumers keep changing their limit of messages in flight (RDY), sometimes to zero.", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.ReadyEvery = r.Between(20, 1000) * millisecond
		})},
		{name: "breaks", stream: "breaks", about: "Consumers stop accepting messages for a while, either with RDY 0 or by closing their subscription (CLS) and keeping the connection open.", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				c := &p.Workload.Consumers[i]
				c.BreakEvery, c.BreakFor = r.Between(2000, 6000)*millisecond, r.Between(1500, 2000)*millisecond
			}
		}},
		{name: "hang-ups", stream: "hang-ups", about: "Consumers occasionally disconnect instead of responding to a message, and then reconnect.", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				c := &p.Workload.Consumers[i]
				c.HangUpPermille = r.Between(10, 100) / int64(min(c.InFlight, 10))
			}
		}},
		{name: "slow-readers", stream: "slow-readers", needsInFlight: true, about: "Consumers request many messages at once, and stop reading from their connection for a while.", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.InFlight = int(r.Between(50, 1000))
			c.DeafEvery, c.DeafFor = r.Between(4000, 9000)*millisecond, r.Between(100, 1500)*millisecond
		})},
		{name: "absent-consumers", stream: "absent-consumers", about: "The consumers of a channel start late, while messages are already being published.", apply: func(r *random.Stream, p *Plan) {
			lateConsumers(r, p, 500, 6000)
		}},
		{name: "backlog", stream: "backlog", about: "The consumers of a channel start so late that its backlog fills many small journal files.", apply: func(r *random.Stream, p *Plan) {
			smallFiles(r, p)
			lateConsumers(r, p, 6000, 10_000)
		}},
		{name: "late-channels", stream: "late-channels", about: "Channels are created after their topic already has messages.", apply: func(r *random.Stream, p *Plan) {
			p.Workload.LateChannels = true
			lateConsumers(r, p, 500, 6000)
		}},
		{name: operators, stream: "operators", about: "A simulated operator empties, or deletes and recreates, a channel or the topic, even one with a backlog. This happens at the start of the chaos phase and after each quiet window (a period without faults). Except for the first time, the operator may instead pause the channel or topic until the next quiet window or the end of the chaos phase. A paused channel or topic may also be emptied, recreated or paused again.", apply: func(r *random.Stream, p *Plan) {
			if p.Workload.ConsumeAfterChaos {
				return // channels are created only after the chaos phase, so there is nothing to operate on
			}
			for n := range len(p.Phases.Quiet) + 1 {
				d := Deed{Do: pick(r, []string{Pause, Pause, Pause, Pause, Empty, Renew}), Channel: pick(r, append(p.Workload.channels(), "", "", ""))}
				if n == 0 && d.Do == Pause {
					d.Do = Empty // do not start with a pause, so that consumers get messages early on
				}
				// Add operations to run while the queue is paused. They may recreate
				// channels but not the topic, which would hide the results of earlier
				// operations.
				for then := &d.Then; d.Do == Pause && r.Below(3) > 0; then = &(*then).Then {
					channel := pick(r, p.Workload.channels())
					list := []Deed{{Do: Empty}, {Do: Empty, Channel: channel}, {Do: Renew, Channel: channel}, {Do: Renew, Channel: pick(r, []string{channel, EveryChannel})}}
					*then = &list[r.Below(4)]
				}
				if d.Do == Pause && d.Channel == "" && d.Then == nil {
					d.Then = &Deed{Do: Pause}
				}
				p.Workload.Deeds = append(p.Workload.Deeds, d)
			}
		}},
		{name: maintenance, stream: "maintenance", about: "An operator moves all leadership away from one broker until the next quiet window, as before a restart, and then does the same with another broker. A quiet window is a period without faults. Only for clusters.", apply: func(r *random.Stream, p *Plan) {
			if !clustered(p.Target) || !Own(p.Target) {
				return
			}
			for range len(p.Phases.Quiet) + 1 {
				p.Workload.Deeds = append(p.Workload.Deeds, Deed{Do: Drain, Channel: pick(r, brokersOf(p.Target))})
			}
		}},
		{name: runbooks, stream: "runbooks", about: "An operator carries out two to four operations in a row while faults are injected: restarting, replacing, adding or removing brokers, with or without draining them first. Some clusters start at the oldest feature level, which the operator then raises.", apply: drawRunbook},
		{name: "ephemeral", stream: "ephemeral", needsInFlight: true, about: "One channel is ephemeral (#ephemeral in NSQ): it is deleted when its last consumer leaves. It has one or several consumers. Its consumers disconnect occasionally.", apply: func(r *random.Stream, p *Plan) {
			list := p.Workload.Consumers
			last := len(list) - 1
			if i := slices.IndexFunc(list, func(c Consumer) bool { return c.InFlight > 1 }); i < 0 || !Own(p.Target) {
				return
			} else if list[last].Channel != list[i].Channel || last == i || r.Below(2) == 0 {
				p.Workload.rename(list[i].Channel, list[i].Channel+Ephemeral)
			} else { // a channel with one consumer is deleted whenever that consumer leaves
				list[last].Channel += Ephemeral
			}
			eachConsumer(func(r *random.Stream, c *Consumer) {
				if strings.HasSuffix(c.Channel, Ephemeral) {
					c.HangUpPermille, c.Reconnect = r.Between(3, 15), r.Between(200, 1500)*millisecond
				}
			})(r, p)
		}},
		{name: "small-files", stream: "small-files", about: "Journal files hold only a few messages, and the in-memory caches are small.", apply: smallFiles},
		{name: "uneven-nodes", stream: "uneven-nodes", about: "Each broker has different file and cache sizes. In simulation, the sizes also change at each restart. Outside simulation, the brokers also differ in the maximum delay of a deferred message.", apply: func(_ *random.Stream, p *Plan) {
			if Own(p.Target) {
				knobs(p).Uneven = true
			}
		}},
		{name: slowDisks, stream: "slow-disks", about: "Each sync takes 20 ms or more, as on a spinning disk, so a write is almost always in progress.", apply: func(_ *random.Stream, p *Plan) {
			if Own(p.Target) && p.Target.Disk == "" {
				p.Target.Disk = target.DiskSlow
			}
		}},
		{name: "slow-reconnects", stream: "slow-reconnects", needsInFlight: true, about: "Consumers wait for a while before they reconnect.", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.Reconnect = r.Between(200, 1500) * millisecond
		})},
		burstsFeature(),
		overloadFeature(),
		fullDisksFeature(),
	}, append(simulationFeatures(), sideTopicFeatures()...)...)
}

// The maximum numbers of simulated background users and of Raft groups for topics in a
// plan.
const maxTenants, maxGroups = 3, 4

// A plan never enables both of these scenario features: producers without heartbeats, and
// long client timeouts.
const noHeartbeats, patience = "no-heartbeats", "patience"

// Names of the scenario features that add admin operations, such as pausing a channel.
const operators, maintenance = "operators", "maintenance"

// Names of the scenario features that only some worlds support.
const slowDisks, neighbours, stalledUploads, unreadBacklog = "slow-disks", "neighbours", "stalled-uploads", "unread-backlog"

// The maximum unread backlog, in messages, and the maximum number of stalled uploads that
// background clients create.
const maxBacklog, maxStalled = 6_000_000, 200

// backlogLog is the minimum size, in bytes, of a broker's in-memory Raft log when
// background clients publish a large backlog in batches. With less, followers would not
// keep up.
const backlogLog = 256 << 10

// smallFiles configures small journal files, cache and log, if the run starts Pestle's own
// brokers.
func smallFiles(r *random.Stream, p *Plan) {
	if Own(p.Target) && len(p.Target.Running) == 0 {
		k := knobs(p)
		k.FileSize, k.Cache, k.Log = minFileSize, r.Between(1, 16<<10), r.Between(4, 16)<<10
	}
}

// knobs returns the plan's broker sizes for modification, creating defaults if it has none.
func knobs(p *Plan) *Knobs {
	if p.Target.Knobs == nil {
		p.Target.Knobs = &Knobs{FileSize: 64 << 10, Cache: 16 << 10, Log: 64 << 10}
	}
	return p.Target.Knobs
}

func eachProducer(do func(*random.Stream, *Producer)) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		for i := range p.Workload.Producers {
			do(r, &p.Workload.Producers[i])
		}
	}
}

// eachConsumer returns a function that runs the callback for every consumer with several
// messages in flight. It skips the others, where delaying one message would delay all.
func eachConsumer(do func(*random.Stream, *Consumer)) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		for i := range p.Workload.Consumers {
			if c := &p.Workload.Consumers[i]; c.InFlight > 1 {
				do(r, c)
			}
		}
	}
}

// shortLeases is like eachConsumer, but also shortens the message timeout, so that
// in-flight messages time out many times in a run.
func shortLeases(do func(*random.Stream, *Consumer)) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		p.Workload.MsgTimeout = min(p.Workload.MsgTimeout, r.Between(1000, 1500)*millisecond)
		eachConsumer(do)(r, p)
	}
}

// lateConsumers delays the start of all consumers of one or more random channels. The delay
// is drawn from the given range, in milliseconds.
func lateConsumers(r *random.Stream, p *Plan, least, most int64) {
	channels := p.Workload.channels()
	shuffle(r, channels)
	for _, channel := range channels[:r.Between(1, int64(len(channels)))] {
		late := r.Between(least, most) * millisecond
		for i := range p.Workload.Consumers {
			if c := &p.Workload.Consumers[i]; c.Channel == channel {
				c.Late = late
			}
		}
	}
}

// Ephemeral is the name suffix of a channel that is deleted when its last consumer leaves.
const Ephemeral = "#ephemeral"

func (w *Workload) rename(channel, to string) {
	for i := range w.Consumers {
		if c := &w.Consumers[i]; c.Channel == channel {
			c.Channel = to
		}
	}
	for i := range w.Deeds {
		for d := &w.Deeds[i]; d != nil; d = d.Then {
			if d.Channel == channel {
				d.Channel = to
			}
		}
	}
}

// silence draws the length of the producers' idle period and extends each quiet
// (fault-free) window by it.
func silence(r *random.Stream, p *Plan) {
	if p.Phases.Silence > 0 {
		return
	}
	p.Phases.Silence = 2*p.Phases.Recovery + r.Between(1500, 3000)*millisecond
	p.Phases.Quiet = slices.Clone(p.Phases.Quiet)
	for i := range p.Phases.Quiet {
		q := &p.Phases.Quiet[i]
		q.From += int64(i) * p.Phases.Silence
		q.To += int64(i+1) * p.Phases.Silence
		p.Phases.Chaos += p.Phases.Silence
	}
}

// minLoggedMessages is the minimum number of maximum-size messages that a broker's
// in-memory log must hold for lagging followers.
const minLoggedMessages = 4

// messageOverhead is an upper bound on the bytes that a message takes beyond its payload:
// the workload's header and the framing in a batch.
const messageOverhead = 256

// withFeatures applies to the plan those optional behaviours in list that the seed selects.
// It extends the drain phase to cover the delays that they add.
func (s Scenario) withFeatures(list []feature, seed uint64, p *Plan) {
	var on, uncounted []feature
	for _, f := range list {
		switch {
		case !stream(seed, f.key(), "chance").Permille(s.file.Number("features." + f.name)), s.omitsFeature(f.name):
		case f.uncounted:
			uncounted = append(uncounted, f)
		default:
			on = append(on, f)
		}
	}
	on = append(limitByFew(s, seed, "features", on, feature.key), uncounted...)
	if slices.ContainsFunc(on, func(f feature) bool { return f.name == noHeartbeats }) {
		// Without heartbeats, a producer with a long timeout would keep waiting for a dead
		// broker.
		on = slices.DeleteFunc(on, func(f feature) bool { return f.name == patience })
	}
	for _, f := range on {
		f.apply(random.New(seed, f.key()...), p)
		p.Features = append(p.Features, f.name)
	}
	slices.Sort(p.Features)
	w := p.Workload
	if k := p.Target.Knobs; k != nil {
		if n := w.Neighbours.Backlog; n > 0 { // size the journal files so that the backlog fills a few dozen of them
			k.FileSize, k.Log = max(k.FileSize, n), max(k.Log, backlogLog)
		}
		for i := range w.Producers {
			x := &w.Producers[i]
			if k.Largest > 0 {
				x.MaxSize = min(x.MaxSize, int(k.Largest)-messageOverhead)
			}
			if p.Target.Disk == target.DiskSlow { // a slow disk can create only a few files per second
				k.FileSize = max(k.FileSize, min(maxFileSize, 16*int64(x.MaxSize)*max(1, x.BatchMax)))
			}
			if k.Log > 0 { // otherwise a follower that misses one message would need a snapshot
				k.Log = max(k.Log, minLoggedMessages*int64(x.MaxSize))
			}
		}
		for _, x := range w.Consumers {
			if k.Largest > 0 {
				k.Ready = max(k.Ready, int64(x.InFlight))
			}
		}
	}
	p.Phases.makeDrainFit(w)
}

// limitByFew randomly shortens list to the scenario's limit, such as few.faults. Each item
// gets an independent random rank and the lowest are kept. Adding an item to the scenario
// therefore displaces at most one other.
func limitByFew[T any](s Scenario, seed uint64, what string, list []T, key func(T) []string) []T {
	if !s.hasKey("few." + what) {
		return list
	}
	rank := func(x T) uint64 { return stream(seed, key(x), "few").Uint64() }
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(rank(a), rank(b)) })
	return list[:min(int64(len(list)), between(stream(seed, []string{"few"}, what), s.file.Span("few."+what)))]
}
