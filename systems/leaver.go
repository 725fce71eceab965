package systems

import "context"

// Leaver is a System that can take a run's channels off target.existing_topic, where they would
// go on collecting other people's messages.
type Leaver interface {
	// Leave deletes a channel. It succeeds if the channel does not exist.
	Leave(ctx context.Context, n Node, topic, channel string) error
}
