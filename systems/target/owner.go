//det:ring0

package target

// ConfiguredByOwner reports whether the brokers run with their owner's configuration, and not with
// one that Pestle wrote: those of a Compose project and of an existing cluster. The workload's topic
// is then a twin of the owner's.
func (t Target) ConfiguredByOwner() bool { return t.ConfiguredElsewhere() }
