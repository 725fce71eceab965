package compat

// useLevel4 uses each feature of level 4 that stores something.
func useLevel4(c *cluster, prefix string) {
	on := func(topic string) script { return script{c, prefix + "-" + topic} }
	on("positioned").startPositions()
	on("spared").sparedByTrim()
	on("shortened").sparedBySeek()
	on("overtaken").expiryBehindDelay()
	on("shared").formerShare()
}

// startPositions creates channels that start at different offsets in each partition.
func (s script) startPositions() {
	s.do("/topic/create?partitions=2", "")
	s.do("/topic/retention", `{"max_age": "20000d", "keep_unfinished": false}`)
	s.create("first")
	s.publish(2, "partition=0")
	s.publish(3, "partition=1")
	s.do("/channel/create?channel=earliest&start=earliest", "")
	s.do("/channel/create?channel=latest&start=latest", "")
	s.publish(1, "partition=0")
}

// sparedByTrim lets max_age remove the messages around a delayed one, which is retained from its
// due time although the only channel has skipped it.
func (s script) sparedByTrim() {
	s.create("slow")
	s.publish(1, "")
	s.publish(1, "key=spared&delay="+decades.String())
	s.publish(1, "")
	s.do("/topic/retention", `{"max_age": "1s", "keep_unfinished": false}`)
	s.awaitExpired(2)
	s.do("/topic/retention", `{"max_age": "20000d", "keep_unfinished": false}`)
	s.do("/channel/seek?channel=slow&to=latest", "")
}

// sparedBySeek shortens a replay that has a delayed message in its middle.
func (s script) sparedBySeek() {
	s.create("rewound")
	s.do("/topic/retention", `{"max_age": "20000d", "keep_unfinished": false}`)
	s.publish(2, "")
	s.publish(1, "key=spared&delay="+decades.String())
	s.publish(2, "")
	last := s.publish(1, "key=last")
	s.answer("rewound", finish, finish, finish, finish, finish)
	s.do("/channel/seek?channel=rewound&to=earliest", "")
	s.do("/channel/seek?channel=rewound&to="+last, "")
}

// expiryBehindDelay lets messages expire behind a delayed one, in a topic without channels.
func (s script) expiryBehindDelay() {
	s.create()
	s.publish(1, "key=spared&delay="+decades.String())
	s.publish(2, "")
	s.do("/topic/retention", `{"ttl": "1ms"}`)
	s.awaitExpired(2)
	s.do("/topic/retention", `{"ttl": "22000d"}`)
}

// awaitExpired waits until the topic and its channels have given up n messages.
func (s script) awaitExpired(n int) {
	s.await("messages of "+s.topic+" to expire", func() bool {
		expired := 0
		for _, t := range get[stats](s.cluster, 1, "/stats?format=json&topic="+s.topic).Topics {
			expired += t.Expired
			for _, channel := range t.Channels {
				expired += channel.Expired
			}
		}
		return expired >= n
	})
}

// formerShare leaves a partition with more idempotency keys than its share after a growth.
func (s script) formerShare() {
	s.create("reader")
	s.do("/topic/deduplication", `{"window": "25000d", "max_keys": 8}`)
	for _, key := range []string{usedKey, "second", "third", "fourth"} {
		s.do("/pub?key="+key, key, "Idempotency-Key", key)
	}
	s.do("/topic/grow?partitions=4", "")
}
