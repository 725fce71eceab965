package core

import (
	"testing"

	"pestle/broker/internal/consensus"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

const (
	busyRefusal  = "E_PUB_FAILED REFUSED " + consensus.BusyText
	linkCapacity = 256 << 10 // In bytes a second.
)

// stockProducer pipelines publishes without receipts, and connects again after a refusal.
type stockProducer struct {
	*rig
	conn     *connection
	acked    int
	refusals []string
}

func (p *stockProducer) publish(topic string, size int) {
	if p.conn == nil {
		p.conn = p.dialAs(nsq.ClientConfig{HeartbeatMS: -1})
	}
	p.conn.Publish(topic, make([]byte, size))
}

// exchange sends the publishes, and collects the responses.
func (p *stockProducer) exchange() {
	if p.conn == nil {
		return
	}
	for _, line := range p.conn.got() {
		if line == "OK" {
			p.acked++
			continue
		}
		p.refusals = append(p.refusals, line)
		p.conn = nil
	}
}

func (p *stockProducer) wantOnlyBusyRefusals() {
	p.t.Helper()
	if len(p.refusals) == 0 {
		p.t.Error("nothing was refused")
	}
	for _, refusal := range p.refusals {
		if refusal != busyRefusal {
			p.t.Errorf("a refusal is %q", refusal)
		}
	}
}

// wideCluster returns a cluster with slow links, the topic "wide" with four partitions, and the topic "quiet".
func wideCluster(t *testing.T, groups uint32) *slowLinks {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 20, DataGroups: groups})
	c.createChannel("t", "ch")
	c.must(1, step.Request{Kind: step.ReqCreateTopic, Topic: "wide", Partitions: 4})
	c.createChannel("wide", "ch")
	c.createChannel("quiet", "ch")
	return newSlowLinks(c, map[uint64]int64{1: linkCapacity, 2: linkCapacity, 3: linkCapacity})
}

// storedInAll returns the number of messages in all partitions of some topics.
func (r *rig) storedInAll(topics ...string) (stored int) {
	for _, name := range topics {
		topic := r.core.Meta.ByName[name]
		for n := range topic.Width() {
			stored += int(r.core.PartitionAt(topic.At(n)).Next)
		}
	}
	return stored
}

func TestBurstToFourPartitionsIsStoredUpToItsRefusal(t *testing.T) {
	const size, publishes = 1 << 10, 4000
	for _, groups := range []uint32{1, 3} {
		c := wideCluster(t, groups)
		p := &stockProducer{rig: c.nodes[c.topicLeader()]}
		for range publishes {
			p.publish("wide", size)
		}
		c.run(6*second, p.exchange)
		p.wantOnlyBusyRefusals()
		if stored := p.storedInAll("wide"); stored != p.acked {
			t.Errorf("%d groups: %d messages are stored, and %d acknowledged", groups, stored, p.acked)
		}
		if least := 2 * linkCapacity / size; p.acked < least {
			t.Errorf("%d groups: %d publishes are acknowledged, want at least %d", groups, p.acked, least)
		}
	}
}

func TestPipelineToSeveralTopicsKeepsItsShareAndItsRefusal(t *testing.T) {
	const size, seconds = 2 << 10, 16
	const stepsPerPublish = max(1, int(second/linkStep*size/(2*linkCapacity)))
	for _, x := range []struct {
		name, rivalTopic string
		rivalRate        int64
		leastPercent     int // Of what the links carry.
	}{
		{"alone", "t", 0, 70},
		{"beside a busy topic", "t", 2 * linkCapacity, 30},
		{"beside a busy producer of its topic", "wide", 2 * linkCapacity, 15},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := wideCluster(t, 1)
			p := &stockProducer{rig: c.nodes[c.topicLeader()]}
			rival := newOfferedLoad(p.rig, 4*size, x.rivalRate)
			rival.topic = x.rivalTopic
			steps := 0
			c.run(seconds*second, func() {
				rival.advance()
				steps++
				if steps%stepsPerPublish == 0 {
					p.publish("wide", size)
					p.publish("quiet", 1)
				}
				p.exchange()
			})
			percent := 100 * p.storedInAll("quiet") * size / (seconds * linkCapacity)
			rival.rate = 0
			c.run(5*second, func() {
				rival.advance()
				p.exchange()
			})
			p.wantOnlyBusyRefusals()
			acked := p.acked + rival.outcomes[""]
			if stored := p.storedInAll("t", "wide", "quiet"); stored != acked {
				t.Errorf("%d messages are stored, and %d acknowledged", stored, acked)
			}
			if percent < x.leastPercent {
				t.Errorf("the connection got %d%% of the capacity, want at least %d%%", percent, x.leastPercent)
			}
		})
	}
}

func TestPipelineToFourPartitionsSharesEntriesWithoutOverload(t *testing.T) {
	const publishes, mostEntries = 4000, 40
	c := wideCluster(t, 3)
	clear(c.rate)
	p := &stockProducer{rig: c.nodes[1]}
	p.core.TakeApplied()
	for range publishes {
		p.publish("wide", 20)
	}
	c.run(2*linkStep, p.exchange)
	if p.acked != publishes {
		t.Errorf("%d of %d publishes are acknowledged", p.acked, publishes)
	}
	if entries := p.core.TakeApplied().Entries; entries > mostEntries {
		t.Errorf("the publishes took %d entries, want at most %d", entries, mostEntries)
	}
}

func TestHeldPublishesOutliveTheirConnection(t *testing.T) {
	const size, publishes = 1 << 10, 200
	c := wideCluster(t, 1)
	p := &stockProducer{rig: c.nodes[c.topicLeader()]}
	for range publishes {
		p.publish("wide", size)
	}
	p.exchange()
	p.step(step.Event{Kind: step.EvClosed, Conn: p.conn.id})
	c.run(3*second, func() {})
	if stored := p.storedInAll("wide"); stored != publishes {
		t.Errorf("%d of %d messages are stored", stored, publishes)
	}
}

// The publishes of go-nsq are never held, so it shows what holding costs.
func TestHoldingDoesNotSlowAPipelineWithoutOverload(t *testing.T) {
	stepsFor := func(userAgent string, size, outstanding int) (steps int) {
		c := wideCluster(t, 3)
		c.delay = linkStep
		for node := range c.rate {
			c.rate[node] = 100 << 20
		}
		p := &stockProducer{rig: c.nodes[1]}
		p.conn = p.dialAs(nsq.ClientConfig{HeartbeatMS: -1, UserAgent: userAgent})
		total := 10 * outstanding
		for sent := 0; p.acked < total && len(p.refusals) == 0; steps++ {
			for ; sent < min(total, p.acked+outstanding); sent++ {
				p.publish("wide", size)
			}
			c.run(linkStep, p.exchange)
		}
		if len(p.refusals) > 0 {
			t.Fatalf("a publish got %q", p.refusals[0])
		}
		return steps
	}
	for _, x := range []struct{ size, outstanding int }{{100, 50}, {100, 2000}, {4 << 10, 100}, {64 << 10, 16}} {
		held := stepsFor("pynsq/0.9.1", x.size, x.outstanding)
		free := stepsFor("go-nsq/1.1.0", x.size, x.outstanding)
		if held > free*12/10 {
			t.Errorf("%d publishes of %d bytes at a time take %d steps, but %d for go-nsq", x.outstanding, x.size, held, free)
		}
	}
}
