package scene

import (
	"math"

	"pestle/broker/step"
	"pestle/history/queue"
)

// All returns the scenes. A fault in a script saves a deviation, and so a factor of several hundred.
func All() []*Scene {
	return []*Scene{
		publishScene(), subscribeScene(), transferScene(), electionScene(), partitionScene(), snapshotScene(), deposedScene(),
		membershipScene(), requeueScene(), deadLetterScene(), handoverScene(), stopScene(), rolloverScene(),
		checkpointScene(), timeoutScene(), pauseScene(), deleteScene(),
	}
}

// withTopic returns a setup that first creates the topic and its audit channel.
func withTopic(more ...action) []action {
	return append([]action{createTopic(topic, 1), createChannel(topic, auditChannel)}, more...)
}

// afterElection is a time by which the followers have replaced a leader that failed at the start.
const afterElection = 700 * millisecond

// smallLog makes a leader keep no entries for a follower that lags.
func smallLog() step.Config {
	return step.Config{LogBytes: 1, Thresholds: step.Thresholds{CatchUpBytes: 1, PieceMessages: 2}}
}

func publishScene() *Scene {
	return &Scene{
		Name: "publish", About: "One follower forwards a publish, and the other relays it to a consumer.",
		setup:  withTopic(consume(consumer{home: follower})),
		script: []cue{{do: publish(producer{home: successor})}},
	}
}

func subscribeScene() *Scene {
	return &Scene{
		Name: "subscribe", About: "A subscription creates a channel while a batch is published.",
		setup:  withTopic(),
		script: []cue{{do: together(consume(consumer{home: leader, ready: 2}), publish(producer{home: follower, count: 2}))}},
	}
}

func transferScene() *Scene {
	return &Scene{
		Name: "transfer", About: "The leader takes a publish while it transfers its leadership.",
		setup:  withTopic(),
		script: []cue{{do: together(transferTo(successor), publish(producer{home: leader}))}},
	}
}

func electionScene() *Scene {
	return &Scene{
		Name: "election", About: "The leader fails during a publish, and both followers campaign at once.",
		tiedTimeouts: true,
		setup:        withTopic(),
		script:       []cue{{do: together(publish(producer{home: follower}), powerOff(leader, afterElection))}},
	}
}

func partitionScene() *Scene {
	return &Scene{
		Name: "partition", About: "Both sides of a partition take a publish, and the old leader truncates its log.",
		config: step.Config{Thresholds: step.Thresholds{AppendBytes: 1}},
		setup:  withTopic(consume(consumer{home: leader})),
		script: []cue{{do: together(isolate(leader), publish(producer{home: leader}), publish(producer{home: follower, idempotent: true}))}},
	}
}

func snapshotScene() *Scene {
	return &Scene{
		Name: "snapshot", About: "A follower misses publishes and finishes, and catches up from a snapshot.",
		config: smallLog(),
		setup:  withTopic(consume(consumer{home: leader}), publish(producer{home: leader})),
		script: []cue{
			{do: together(powerOff(successor, faultLength), publish(producer{home: leader, count: 2}))},
			{after(afterElection), publish(producer{home: leader, delay: second})},
		},
	}
}

func deposedScene() *Scene {
	return &Scene{
		Name: "deposed", About: "The leader is cut off before it learns of a commit, and returns by a snapshot.",
		config: smallLog(),
		setup:  withTopic(),
		script: []cue{
			{do: together(cutInput(leader), publish(producer{home: leader}))},
			{do: together(isolate(leader), publish(producer{home: follower}))},
		},
	}
}

func membershipScene() *Scene {
	return &Scene{
		Name: "membership", About: "A new node replaces the leader during a publish.",
		setup:  withTopic(publish(producer{home: leader})),
		script: []cue{{do: together(replace(leader), publish(producer{home: follower}))}},
	}
}

func requeueScene() *Scene {
	return &Scene{
		Name: "requeue", About: "A consumer requeues one message and finishes another, and the leader fails.",
		setup:  withTopic(consume(consumer{home: follower, ready: 2, requeues: 1, holding: true}), publish(producer{home: leader, count: 2})),
		script: []cue{{do: release}, {after(25 * millisecond), powerOff(leader, faultLength)}},
	}
}

func deadLetterScene() *Scene {
	return &Scene{
		Name: "dead-letter", About: "The leader fails while a message becomes a dead letter.",
		setup: withTopic(createTopic(deadTopic, 1), createChannel(deadTopic, auditChannel),
			consume(consumer{home: follower, requeues: math.MaxInt, holding: true}), limitAttempts(1), publish(producer{home: leader})),
		script: []cue{{do: release}, {hasDeadLetter, powerOff(leader, briefly)}},
	}
}

func handoverScene() *Scene {
	return &Scene{
		Name: "handover", About: "The owner of an ordered partition leaves with a message, and another takes over.",
		setup: withTopic(consume(consumer{home: follower, ready: 2, holding: true}), setPolicy(`{"ordered": true}`, queue.Policy{Ordered: true}),
			publish(producer{home: leader, count: 2})),
		script: []cue{{do: consume(consumer{home: successor, ready: 2})}, {answered, leave}},
	}
}

func stopScene() *Scene {
	return &Scene{
		Name: "stop", About: "The leader stops gracefully after a finish, during an idempotent publish.",
		setup:  withTopic(consume(consumer{home: leader, holding: true}), publish(producer{home: leader})),
		script: []cue{{do: release}, {do: together(publish(producer{home: follower, idempotent: true}), stop(leader))}},
	}
}

func rolloverScene() *Scene {
	large := publish(producer{home: leader, padding: fileSize / 3})
	return &Scene{
		Name: "rollover", About: "The journal starts a new file and retires the old one, with no cache for messages.",
		config: step.Config{CacheBytes: 1},
		setup:  []action{createTopic(topic, 1), consume(consumer{home: leader}), large, large},
		script: []cue{{do: together(publish(producer{home: leader, delay: requeueDelay}), large)}},
	}
}

func checkpointScene() *Scene {
	large := publish(producer{home: leader, padding: fileSize / 3})
	return &Scene{
		Name: "checkpoint", About: "All nodes restart from a checkpoint with a retry, a delay and an idempotency key.",
		setup: withTopic(createTopic(deadTopic, 1), createChannel(deadTopic, auditChannel), consume(consumer{home: leader, requeues: math.MaxInt}), limitAttempts(2),
			publish(producer{home: leader, idempotent: true}), publish(producer{home: leader, delay: 2 * second}), large, large, large),
		script: []cue{{do: together(powerOff(successor, 0), powerOff(leader, 0), powerOff(follower, 0))}},
	}
}

func timeoutScene() *Scene {
	return &Scene{
		Name: "timeout", About: "A relayed message times out, and its consumer answers both deliveries late.",
		setup:  withTopic(consume(consumer{home: follower, holding: true}), publish(producer{home: leader})),
		script: []cue{{after(messageTimeout), release}},
	}
}

func pauseScene() *Scene {
	return &Scene{
		Name: "pause", About: "A paused channel gets a message and a new leader, and is resumed.",
		setup: withTopic(consume(consumer{home: follower}), changeLive("pause", step.ReqPause, queue.PauseChannel)),
		script: []cue{
			{do: together(publish(producer{home: leader}), transferTo(successor))},
			{after(afterElection), changeLive("resume", step.ReqResume, queue.ResumeChannel)},
		},
	}
}

func deleteScene() *Scene {
	return &Scene{
		Name: "delete", About: "A channel with a message in flight is deleted, and its consumer creates it again.",
		setup: withTopic(consume(consumer{home: follower, holding: true}), publish(producer{home: leader})),
		script: []cue{
			{do: together(changeLive("delete", step.ReqDelete, queue.DeleteChannel), publish(producer{home: leader}))},
			{answered, release},
		},
	}
}
