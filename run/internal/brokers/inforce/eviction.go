package inforce

import (
	"context"
	"time"

	"pestle/internal/wait"
	"pestle/systems"
)

const evictionEvery, evictionWithin = 200 * time.Millisecond, time.Second

// WatchEvictions calls report whenever a node has evicted the topic, until ctx ends. A node forgets its
// count at a restart, so one look at the end would not do.
func WatchEvictions(ctx context.Context, system systems.Evictor, n systems.Node, topic string, report func()) {
	var before *evictions
	for again := true; again; again = wait.Sleep(ctx, evictionEvery) {
		asking, cancel := wait.WithTimeout(ctx, evictionWithin)
		evicted, messages, err := system.CountEvictions(asking, n, topic)
		cancel()
		if err != nil {
			continue
		}
		now := evictions{evicted, messages}
		if before != nil && now.tookTopic(*before) {
			report()
		}
		before = &now
	}
}

// evictions is one answer of systems.Evictor.
type evictions struct{ evicted, messages int64 }

// tookTopic reports whether the topic has shrunk while the node was evicting. A count that has fallen shows a
// restart, which may explain the loss by itself.
func (now evictions) tookTopic(before evictions) bool {
	return now.evicted > before.evicted && now.messages < before.messages
}
