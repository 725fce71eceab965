package systems

import (
	"context"

	"pestle/workload"
)

// Copier is a System that can copy messages from one topic to another exactly once. The scenario
// key application.builtin needs such a system.
type Copier interface {
	// Copy runs one instance of the copier until ctx is done. It reads the topic and channel in
	// config, and writes each message to the output topic. It outlasts failures of the brokers.
	Copy(ctx context.Context, config workload.ClientConfig, output string) error
}
