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

	// stream keys the feature's random draws. It decides what existing seeds expand to, so
	// it never changes, even if the name does.
	stream string

	needsInFlight bool // Whether the feature affects only consumers with more than one message in flight.

	about string
	apply func(r *random.Stream, p *Plan)
}

// key returns the key of the feature's random streams.
func (f feature) key() []string { return []string{"feature", f.stream} }

// features lists all features, each of which is a key under features in a scenario. A
// feature that only some systems support is also listed in target.Capabilities.
func features() []feature {
	return []feature{
		{name: "batches", stream: "batches", about: "2 to 100 messages are published at once (MPUB)", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.BatchPermille, p.BatchMax = r.Between(300, 800), r.Between(2, 100)
		})},
		{name: "edges", stream: "edges", about: "now and then a payload is empty, has one byte, or makes the largest message that the target takes", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.EdgePermille = r.Between(2, 20)
		})},
		{name: "mistakes", stream: "mistakes", about: "now and then a producer publishes what has to be refused, behind messages that wait for their answer", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.Pending = max(p.Pending, int(r.Between(4, 16)))
			p.MistakePermille = r.Between(10, 60)
		})},
		{name: "near-limits", stream: "near-limits", about: "the target takes small messages and batches only; clients send some that are just as large as it takes, and ask for as many at once as they may", apply: func(r *random.Stream, p *Plan) {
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
		{name: noHeartbeats, stream: "no-heartbeats", about: "producers have turned heartbeats off, and fall silent as with silence", apply: func(r *random.Stream, p *Plan) {
			silence(r, p)
			eachProducer(func(_ *random.Stream, x *Producer) { x.Mute = true })(r, p)
		}},
		{name: "other-topics", stream: "other-topics", about: "producers publish to other topics, too, which nobody reads", apply: eachProducer(func(r *random.Stream, x *Producer) {
			x.AsidePermille = r.Between(10, 100)
		})},
		{name: "tenants", stream: "tenants", about: "topics are spread over 1 to 4 groups; in simulation other users make, use, pause, empty and delete topics of their own, in the midst of faults and when a broker passes a rare point of its code", apply: func(r *random.Stream, p *Plan) {
			if Own(p.Target) {
				p.Workload.Tenants, knobs(p).Groups = int(r.Between(1, maxTenants)), r.Between(1, maxGroups)
			}
		}},
		{name: neighbours, stream: "neighbours", about: "not in sim: at each broker another user keeps a message in an ephemeral channel, and one defers messages by hours, also by more than the broker allows", apply: func(_ *random.Stream, p *Plan) {
			p.Workload.Neighbours.Regular = true
		}},
		{name: stalledUploads, stream: "stalled-uploads", about: "not in sim: 100 to 200 connections send the largest batch but for its last byte, again and again", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Neighbours.Stalled = r.Between(maxStalled/2, maxStalled)
		}},
		{name: unreadBacklog, stream: "unread-backlog", about: "not in sim: before the run another topic gets a thousand to 6 million messages that nobody reads, and has to keep them", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Neighbours.Backlog = maxBacklog >> (2 * r.Below(7))
		}},
		{name: "large-messages", stream: "large-messages", about: "many messages are so large that a few fill a journal file, or all that may be on its way to a client", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.MaxSize = int(r.Between(8, 24) << 10)
		})},
		{name: "stragglers", stream: "stragglers", about: "a few messages wait for long in small journal files, while most are done with at once", apply: func(r *random.Stream, p *Plan) {
			smallFiles(r, p)
			eachProducer(func(r *random.Stream, p *Producer) {
				p.DeferPermille = r.Between(5, 40)
				p.DeferMin, p.DeferMax = r.Between(4000, 8000)*millisecond, r.Between(10_000, 20_000)*millisecond
			})(r, p)
		}},
		{name: "long-deferrals", stream: "long-deferrals", about: "deferrals outlast restarts, and many end at the same moment", apply: func(r *random.Stream, p *Plan) {
			together := r.Between(0, 3) * second
			eachProducer(func(r *random.Stream, p *Producer) {
				p.DeferPermille = r.Between(50, 400)
				p.DeferMin, p.DeferMax, p.DeferTogether = r.Between(500, 3000)*millisecond, r.Between(3000, 8000)*millisecond, together
			})(r, p)
		}},
		{name: "far-deferrals", stream: "far-deferrals", about: "a few messages are deferred for 20 minutes to an hour, which no run waits for", apply: eachProducer(func(r *random.Stream, p *Producer) {
			p.FarPermille = r.Between(5, 40)
		})},
		{name: "silence", stream: "silence", about: "in quiet windows producers fall silent for longer than the recovery bound, send one message, and fall silent again; after the drain nothing happens for a while", apply: silence},
		{name: patience, stream: "patience", about: "clients wait for an answer longer than the target itself does", apply: func(r *random.Stream, p *Plan) {
			p.Workload.Timeout, p.Workload.Tries = r.Between(5500, 8000)*millisecond, min(p.Workload.Tries, 2)
		}},
		{name: "work", stream: "work", about: "consumers take their time, and confirm in another order", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				if c := &p.Workload.Consumers[i]; c.InFlight > 1 {
					c.WorkPermille, c.WorkMax = r.Between(50, 200), r.Between(10, 300)*millisecond
				} else { // a consumer with one message in flight must work fast to keep up
					c.WorkPermille, c.WorkMax = 1000, r.Between(2, 20)*millisecond
				}
			}
		}},
		{name: "touches", stream: "touches", needsInFlight: true, about: "consumers work for longer than their lease, which is short, and extend it (TOUCH)", apply: shortLeases(func(r *random.Stream, c *Consumer) {
			c.TouchPermille = r.Between(50, 1000)
		})},
		{name: "late-answers", stream: "late-answers", needsInFlight: true, about: "consumers answer some deliveries only when their lease, which is short, is about to end, or has, and take nothing else now and then (RDY 0)", apply: shortLeases(func(r *random.Stream, c *Consumer) {
			c.LatePermille, c.Again = r.Between(50, 500), int(r.Between(1, 4))
			c.ReadyEvery = r.Between(200, 2000) * millisecond
		})},
		{name: "again", stream: "again", needsInFlight: true, about: "messages that come again are given back or forgotten again", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.Again = int(r.Between(2, 5))
			c.RequeuePermille, c.ForgetPermille = r.Between(100, maxRequeuePermille), r.Between(5, 50)
		})},
		{name: "credit", stream: "credit", needsInFlight: true, about: "consumers change how many messages they take at once, down to none (RDY)", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.ReadyEvery = r.Between(20, 1000) * millisecond
		})},
		{name: "breaks", stream: "breaks", about: "consumers take nothing for a while: they say so (RDY 0), or end their subscription (CLS) and listen on", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				c := &p.Workload.Consumers[i]
				c.BreakEvery, c.BreakFor = r.Between(2000, 6000)*millisecond, r.Between(1500, 2000)*millisecond
			}
		}},
		{name: "hang-ups", stream: "hang-ups", about: "now and then a consumer ends its connection instead of answering a message, and makes another", apply: func(r *random.Stream, p *Plan) {
			for i := range p.Workload.Consumers {
				c := &p.Workload.Consumers[i]
				c.HangUpPermille = r.Between(10, 100) / int64(min(c.InFlight, 10))
			}
		}},
		{name: "slow-readers", stream: "slow-readers", needsInFlight: true, about: "consumers take many messages at once and do not read them for a while", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.InFlight = int(r.Between(50, 1000))
			c.DeafEvery, c.DeafFor = r.Between(4000, 9000)*millisecond, r.Between(100, 1500)*millisecond
		})},
		{name: "absent-consumers", stream: "absent-consumers", about: "a channel waits for its consumers while its topic gets messages", apply: func(r *random.Stream, p *Plan) {
			lateConsumers(r, p, 500, 6000)
		}},
		{name: "backlog", stream: "backlog", about: "a channel waits for its consumers so long that what it is owed fills many small journal files", apply: func(r *random.Stream, p *Plan) {
			smallFiles(r, p)
			lateConsumers(r, p, 6000, 10_000)
		}},
		{name: "late-channels", stream: "late-channels", about: "channels are made when their topic has messages already", apply: func(r *random.Stream, p *Plan) {
			p.Workload.LateChannels = true
			lateConsumers(r, p, 500, 6000)
		}},
		{name: operators, stream: "operators", about: "at the start of chaos, and after each quiet window, somebody empties a channel or the topic, or deletes it and makes it again, also when much waits there; later he may pause it until the next window, or to the end of chaos, and do some of that, or pause it once more, before it goes on", apply: func(r *random.Stream, p *Plan) {
			if p.Workload.ConsumeAfterChaos {
				return // no channel exists during chaos
			}
			for n := range len(p.Phases.Quiet) + 1 {
				d := Deed{Do: pick(r, []string{Pause, Pause, Pause, Pause, Empty, Renew}), Channel: pick(r, append(p.Workload.channels(), "", "", ""))}
				if n == 0 && d.Do == Pause {
					d.Do = Empty // do not start with a pause, so that consumers get messages early on
				}
				for then := &d.Then; d.Do == Pause && r.Below(3) > 0; then = &(*then).Then { // only channels are recreated: recreating the topic would hide earlier effects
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
		{name: maintenance, stream: "maintenance", about: "an operator keeps a broker of a cluster from leading until the next quiet window, as before a restart, and then another one", apply: func(r *random.Stream, p *Plan) {
			if !clustered(p.Target) || !Own(p.Target) {
				return
			}
			for range len(p.Phases.Quiet) + 1 {
				p.Workload.Deeds = append(p.Workload.Deeds, Deed{Do: Drain, Channel: pick(r, brokersOf(p.Target))})
			}
		}},
		{name: "ephemeral", stream: "ephemeral", needsInFlight: true, about: "a channel that several consumers share, or one that has only one of them, lasts only as long as it has some (NSQ's #ephemeral); they leave now and then", apply: func(r *random.Stream, p *Plan) {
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
		{name: "small-files", stream: "small-files", about: "journal files hold a few messages, and little stays in memory", apply: smallFiles},
		{name: "uneven-nodes", stream: "uneven-nodes", about: "brokers have other sizes of files and memory than each other and, in simulation, than before each restart; real ones allow other deferrals, too", apply: func(_ *random.Stream, p *Plan) {
			if Own(p.Target) {
				knobs(p).Uneven = true
			}
		}},
		{name: slowDisks, stream: "slow-disks", about: "the disks of the brokers take 20 ms and more for each sync, as those that turn: something is always on its way", apply: func(_ *random.Stream, p *Plan) {
			if Own(p.Target) && p.Target.Disk == "" {
				p.Target.Disk = target.DiskSlow
			}
		}},
		{name: "slow-reconnects", stream: "slow-reconnects", needsInFlight: true, about: "clients that lost a connection take their time to come back", apply: eachConsumer(func(r *random.Stream, c *Consumer) {
			c.Reconnect = r.Between(200, 1500) * millisecond
		})},
	}
}

// The maximum numbers of tenants and of data groups in a plan.
const maxTenants, maxGroups = 3, 4

// These two features are mutually exclusive.
const noHeartbeats, patience = "no-heartbeats", "patience"

// The features that add admin operations.
const operators, maintenance = "operators", "maintenance"

// The features that only some worlds support.
const slowDisks, neighbours, stalledUploads, unreadBacklog = "slow-disks", "neighbours", "stalled-uploads", "unread-backlog"

// The maximum unread backlog, in messages, and the maximum number of stalled uploads that
// background clients create.
const maxBacklog, maxStalled = 6_000_000, 200

// backlogLog is the minimum size of the in-memory log, in bytes, when background clients
// publish a backlog in batches. It lets followers keep up.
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

// eachConsumer returns a function that applies do to every consumer with several messages
// in flight. It skips the others, where delaying one message would delay all.
func eachConsumer(do func(*random.Stream, *Consumer)) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		for i := range p.Workload.Consumers {
			if c := &p.Workload.Consumers[i]; c.InFlight > 1 {
				do(r, c)
			}
		}
	}
}

// shortLeases is like eachConsumer, but also shortens the message timeout so that leases
// expire many times in a run.
func shortLeases(do func(*random.Stream, *Consumer)) func(*random.Stream, *Plan) {
	return func(r *random.Stream, p *Plan) {
		p.Workload.MsgTimeout = min(p.Workload.MsgTimeout, r.Between(1000, 1500)*millisecond)
		eachConsumer(do)(r, p)
	}
}

// lateConsumers delays the start of all consumers of one or more random channels by least
// to most milliseconds.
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

// silence draws the length of the producers' idle period and extends each quiet window by
// it.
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

// messageOverhead is an upper bound, in bytes, on a message's envelope plus its framing in
// a batch.
const messageOverhead = 256

// withFeatures applies the features of list that the seed selects, and extends the drain
// phase to cover the delays that they add.
func (s Scenario) withFeatures(list []feature, seed uint64, p *Plan) {
	var on []feature
	for _, f := range list {
		if stream(seed, f.key(), "chance").Permille(s.file.Number("features." + f.name)) {
			on = append(on, f)
		}
	}
	on = limitByFew(s, seed, "features", on, feature.key)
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
		if n := w.Neighbours.Backlog; n > 0 { // size the files so that the backlog fills a few dozen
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
	need := maxSendTime(w.Tries, w.Timeout, w.Backoff) + w.maxMessageDelay()
	p.Phases.DrainWithin = min(max(p.Phases.DrainWithin, need+p.Phases.Recovery), maxDrain)
}

// limitByFew shortens list to the length that the scenario key few.<what> allows. It keeps
// the items with the lowest random rank. Each item draws its own rank, so adding an item
// displaces at most one other.
func limitByFew[T any](s Scenario, seed uint64, what string, list []T, key func(T) []string) []T {
	if !s.hasKey("few." + what) {
		return list
	}
	rank := func(x T) uint64 { return stream(seed, key(x), "few").Uint64() }
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(rank(a), rank(b)) })
	return list[:min(int64(len(list)), between(stream(seed, []string{"few"}, what), s.file.Span("few."+what)))]
}
