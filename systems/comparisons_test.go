package systems_test

import (
	"context"

	"pestle/systems"
)

// side is one of the systems that a benchmark compares, with the clients that use it.
type side struct {
	kind, title string
	program     string // Pestle's binary
	settings    map[string]string
	flags       []string

	open   opener // for the load
	fill   opener // for a backlog; nil for the same
	python string // if set, the library with which testdata/speed.py applies the load

	secure    func(n systems.Node, args []string) ([]string, error) // changes a server's command; may be nil
	create    func(context.Context, systems.Node) error             // creates the topic in place of the adapter; may be nil
	addTopics func(context.Context, systems.Node, []string) error   // creates further topics
	deliverer func(context.Context, systems.Node) (string, error)   // names the channel's leader; nil if that is the topic's

	jvm         bool // it needs a warm-up, and other JVM flags than the harness uses
	oneConsumer bool // a partition is read by only one consumer, which always connects to the leader
}

var (
	pestleSide = side{kind: "pestle", title: "Pestle's TCP", open: openNSQ, addTopics: addPestleTopics}
	nsqSide    = side{kind: "nsq", title: "nsqd", flags: []string{"--mem-queue-size=0", "--sync-every=1"}, open: openNSQ}
	natsSide   = side{
		kind: "nats", title: "NATS", settings: map[string]string{"sync_interval": "always", "storage": "file", "replicas": "all"},
		open: openNATS, addTopics: addNATSSubjects, deliverer: findNATSDeliverer,
	}
	redisSide = side{kind: "redis", title: "Redis", settings: map[string]string{"appendonly": "yes", "appendfsync": "always"}, open: openRedis}
	kafkaSide = side{
		kind: "kafka", title: "Kafka", settings: map[string]string{"partitions": "1"}, flags: []string{"--override=log.flush.interval.messages=1"},
		open: openKafka, jvm: true, oneConsumer: true,
	}
)

// through returns the side with other clients for the load.
func (s side) through(open opener) side {
	s.open, s.fill = open, s.open
	return s
}

func (s side) inPython() side {
	s.python = s.kind
	return s
}

const smallMessage, largeMessage = 200, 16 << 10 // bytes

func waiting(size, producers int) load { return load{size: size, producers: producers, window: 1} }
func pipelined(size int) load          { return load{size: size, producers: 4, window: 256} }
func endToEnd(size int) load           { return load{size: size, producers: 4, window: 256, consumers: 4} }

// spread returns the load with its clients at all nodes.
func spread(l load) load {
	l.everywhere = true
	return l
}

// calling is a load of callers that share some clients, and each wait for their acknowledgement.
func calling(clients, callers int) load {
	return spread(load{size: smallMessage, producers: clients, callers: callers})
}

// stored is a load that reads a backlog of some bytes from the disk.
func stored(size, bytes int) load {
	return load{size: size, consumers: 4, backlog: bytes / size, cold: true}
}

// atFollower returns the load with its consumers at a follower.
func atFollower(l load) load {
	l.atFollower = true
	return l
}

func draining(consumers, messages int) load {
	return load{size: smallMessage, consumers: consumers, backlog: messages}
}

// comparisons returns the rows of the table.
func comparisons(c credentials) []comparison {
	pestle, nats := pestleSide, natsSide
	library, http := pestle.through(credentials{}.openLibrary), pestle.through(openHTTP)
	ourProduction, theirProduction := c.secureSides()
	topics, connections := waiting(smallMessage, 64), waiting(smallMessage, 64)
	topics.topics, connections.connections = 1000, 5000
	restarted := stored(largeMessage, 2e9)
	restarted.restart = true
	async := spread(load{size: smallMessage, producers: 3, window: 333})
	batches := load{size: smallMessage, producers: 4, window: 100}
	return []comparison{
		{"1-waiting", "1 waiting producer", 3, waiting(smallMessage, 1), pestle, nats},
		{"64-waiting", "64 waiting producers", 3, waiting(smallMessage, 64), pestle, nats},
		{"pipelined", "pipelined", 3, pipelined(smallMessage), pestle, nats},
		{"end-to-end", "publish and consume", 3, endToEnd(smallMessage), pestle, nats},
		{"at-follower", "publish, and consume at a follower", 3, atFollower(endToEnd(smallMessage)), pestle, nats},
		{"3KB", "64 waiting producers", 3, spread(waiting(3000, 64)), pestle, nats},
		{"16KiB-waiting", "64 waiting producers", 3, spread(waiting(largeMessage, 64)), pestle, nats},
		{"16KiB-pipelined", "pipelined", 3, spread(pipelined(largeMessage)), pestle, nats},
		{"16KiB-end-to-end", "publish and consume", 3, spread(endToEnd(largeMessage)), pestle, nats},
		{"50KB", "32 waiting producers", 3, spread(waiting(50_000, 32)), pestle, nats},
		{"300KB", "16 waiting producers", 3, spread(waiting(300_000, 16)), pestle, nats},
		{"1MB", "6 waiting producers", 3, spread(waiting(1e6, 6)), pestle, nats},
		{"1000-topics", "64 waiting producers, 1,000 topics", 3, topics, pestle, nats},
		{"5000-connections", "64 waiting producers, 5,000 connections", 3, connections, pestle, nats},
		{"backlog", "read a backlog of 2 GB from the disk", 1, restarted, pestle, nats},
		{"leader-backlog", "read 400 MB from the disk, at the leader", 3, stored(largeMessage, 4e8), pestle, nats},
		{"follower-backlog", "read 400 MB from the disk, at a follower", 3, atFollower(stored(largeMessage, 4e8)), pestle, nats},
		{"5KB-backlog", "read 200 MB from the disk, at a follower", 3, atFollower(stored(5000, 2e8)), pestle, nats},
		{"120KB-backlog", "read 400 MB from the disk, at the leader", 3, stored(120_000, 4e8), pestle, nats},
		{"go-callers", "Go library, 64 callers", 3, calling(3, 64), library, nats},
		{"go-async", "Go library, 999 pending", 3, async, library, nats},
		{"go-consume", "Go library, consume", 3, spread(draining(3, 100_000)), library, nats},
		{"go-production", "Go library with production settings, 64 clients", 3, calling(64, 64), ourProduction, theirProduction},
		{"python-1-caller", "Python library, 1 caller at a follower", 3, calling(1, 1), pestle.inPython(), nats.inPython()},
		{"python-callers", "Python library, 200 callers", 3, calling(3, 200), pestle.inPython(), nats.inPython()},
		{"python-consume", "Python library, consume", 3, spread(draining(3, 50_000)), pestle.inPython(), nats.inPython()},
		{"http-pub", "HTTP `/pub`, 64 waiting producers", 1, waiting(smallMessage, 64), http, nsqSide.through(openHTTP)},
		{"http-mpub", "HTTP `/mpub`, batches of 100", 1, batches, http, nsqSide.through(openHTTP)},
		{"http-pub", "HTTP `/pub`, 64 waiting producers", 1, waiting(smallMessage, 64), http, pestle},
		{"http-pull", "HTTP pull, batches of 100", 1, draining(4, 100_000), http, pestle},
		{"64-waiting", "64 waiting producers", 1, waiting(smallMessage, 64), pestle, redisSide},
		{"end-to-end", "publish and consume", 1, endToEnd(smallMessage), pestle, redisSide},
		{"16KiB-pipelined", "pipelined", 1, pipelined(largeMessage), pestle, redisSide},
		{"pipelined", "pipelined", 3, pipelined(smallMessage), pestle, kafkaSide},
		{"16KiB-pipelined", "pipelined", 3, spread(pipelined(largeMessage)), pestle, kafkaSide},
	}
}
