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

	jvm         bool // it needs a warm-up, and other JVM flags than the harness uses
	oneConsumer bool // a partition is read by only one consumer, which always connects to the leader
}

var (
	pestleSide = side{kind: "pestle", title: "Pestle's TCP", open: openNSQ, addTopics: addPestleTopics}
	nsqSide    = side{kind: "nsq", title: "nsqd", flags: []string{"--mem-queue-size=0", "--sync-every=1"}, open: openNSQ}
	natsSide   = side{
		kind: "nats", title: "NATS", settings: map[string]string{"sync_interval": "always", "storage": "file", "replicas": "all"},
		open: openNATS, addTopics: addNATSSubjects,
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

// calling is a load of callers that share one client, and each wait for their acknowledgement.
func calling(callers int) load { return load{size: smallMessage, producers: 1, callers: callers} }

func draining(consumers, messages int) load {
	return load{size: smallMessage, consumers: consumers, backlog: messages}
}

// comparisons returns the rows of the table.
func comparisons(c credentials) []comparison {
	pestle, nats := pestleSide, natsSide
	library, http := pestle.through(credentials{}.openLibrary), pestle.through(openHTTP)
	ourProduction, theirProduction := c.secureSides()
	atFollower, topics, connections := endToEnd(smallMessage), waiting(smallMessage, 64), waiting(smallMessage, 64)
	atFollower.atFollower, topics.topics, connections.connections = true, 1000, 5000
	backlog := load{size: largeMessage, consumers: 4, backlog: 2_000_000_000 / largeMessage, restart: true}
	async := load{size: smallMessage, producers: 1, window: 1024}
	separate := load{size: smallMessage, producers: 64, callers: 1}
	batches := load{size: smallMessage, producers: 4, window: 100}
	return []comparison{
		{"1-waiting", "1 waiting producer", 3, waiting(smallMessage, 1), pestle, nats},
		{"64-waiting", "64 waiting producers", 3, waiting(smallMessage, 64), pestle, nats},
		{"pipelined", "pipelined", 3, pipelined(smallMessage), pestle, nats},
		{"end-to-end", "publish and consume", 3, endToEnd(smallMessage), pestle, nats},
		{"at-follower", "publish, and consume at a follower", 3, atFollower, pestle, nats},
		{"3KB", "64 waiting producers", 3, waiting(3000, 64), pestle, nats},
		{"16KiB-waiting", "64 waiting producers", 3, waiting(largeMessage, 64), pestle, nats},
		{"16KiB-pipelined", "pipelined", 3, pipelined(largeMessage), pestle, nats},
		{"16KiB-end-to-end", "publish and consume", 3, endToEnd(largeMessage), pestle, nats},
		{"50KB", "32 waiting producers", 3, waiting(50_000, 32), pestle, nats},
		{"300KB", "16 waiting producers", 3, waiting(300_000, 16), pestle, nats},
		{"1MB", "6 waiting producers", 3, waiting(1e6, 6), pestle, nats},
		{"1000-topics", "64 waiting producers, 1,000 topics", 3, topics, pestle, nats},
		{"5000-connections", "64 waiting producers, 5,000 connections", 3, connections, pestle, nats},
		{"backlog", "read a backlog of 2 GB from the disk", 1, backlog, pestle, nats},
		{"go-callers", "Go library, 64 callers", 3, calling(64), library, nats},
		{"go-async", "Go library, 1,024 pending", 3, async, library, nats},
		{"go-consume", "Go library, consume", 3, draining(1, 100_000), library, nats},
		{"go-production", "Go library with production settings, 64 clients", 3, separate, ourProduction, theirProduction},
		{"python-1-caller", "Python library, 1 caller", 3, calling(1), pestle.inPython(), nats.inPython()},
		{"python-callers", "Python library, 200 callers", 3, calling(200), pestle.inPython(), nats.inPython()},
		{"python-consume", "Python library, consume", 3, draining(1, 50_000), pestle.inPython(), nats.inPython()},
		{"http-pub", "HTTP `/pub`, 64 waiting producers", 1, waiting(smallMessage, 64), http, nsqSide.through(openHTTP)},
		{"http-mpub", "HTTP `/mpub`, batches of 100", 1, batches, http, nsqSide.through(openHTTP)},
		{"http-pub", "HTTP `/pub`, 64 waiting producers", 1, waiting(smallMessage, 64), http, pestle},
		{"http-pull", "HTTP pull, batches of 100", 1, draining(4, 100_000), http, pestle},
		{"64-waiting", "64 waiting producers", 1, waiting(smallMessage, 64), pestle, redisSide},
		{"end-to-end", "publish and consume", 1, endToEnd(smallMessage), pestle, redisSide},
		{"16KiB-pipelined", "pipelined", 1, pipelined(largeMessage), pestle, redisSide},
		{"pipelined", "pipelined", 3, pipelined(smallMessage), pestle, kafkaSide},
		{"16KiB-pipelined", "pipelined", 3, pipelined(largeMessage), pestle, kafkaSide},
	}
}
