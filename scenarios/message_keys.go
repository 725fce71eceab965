//det:ring0

package scenarios

import (
	"errors"
	"slices"

	"pestle/internal/form"
	"pestle/systems/target"
)

// This file handles the scenario key workload.keys, and the partitions and keys of "faults: hazards".

const (
	keysKey = "workload.keys"
	maxKeys = 10_000

	// hazardPartitions gives each broker of a usual cluster one partition to lead.
	hazardPartitions = 3
	// keysPerPartition makes it unlikely that a partition gets no key.
	keysPerPartition = 4
)

func messageKeysKey() form.Key {
	return form.Key{
		Path: keysKey, To: "workload.keys", Shape: form.Number, Lo: 0, Hi: maxKeys,
		About: "The number of different keys that the messages have. The property order-by-key then checks the order of each key, also on a channel with several consumers. The default is 0, which gives each message its own. With faults: hazards, it is four for each partition, unless the brokers have your configuration.",
	}
}

// NeedsKeys reports whether the producers must send each message with its key.
func (w Workload) NeedsKeys() bool { return w.Keys > 0 && !w.OptionalKeys }

func (w Workload) sendsBatches() bool {
	return slices.ContainsFunc(w.Producers, func(p Producer) bool { return p.BatchPermille > 0 })
}

// checkKeys returns an error if the scenario's messages cannot have the keys that it asks for.
func (s Scenario) checkKeys() error {
	const batches = "features.batches"
	switch {
	case s.most.Keys == 0:
	case s.most.demands().HasService:
		return s.contradiction(keysKey, "applies only to a test without an application; remove it")
	case !s.switchedOff(batches):
		return s.contradiction(keysKey, "cannot be used with %s, because a batch goes to one partition%s", batches, switchOff(batches))
	}
	return nil
}

// validateKeys is checkKeys for a plan.
func (w Workload) validateKeys() error {
	if w.Keys > 0 && (w.sendsBatches() || w.demands().HasService) {
		return errors.New("keys must be 0 with batches or an application")
	}
	return nil
}

// spreadOverPartitions gives the topic of "faults: hazards" several partitions, and its messages keys. It keeps
// any value that the scenario or the brokers' owner has set.
func (s Scenario) spreadOverPartitions(p *Plan) {
	w := &p.Workload
	if !s.hasHazardFaults() || p.Target.ConfiguredByOwner() {
		return
	}
	if !s.hasKey("target.settings.partitions") {
		p.Target = p.Target.WithPartitions(hazardPartitions)
	}
	canHaveKeys := p.canUse(target.Keys) && !w.sendsBatches() && !w.demands().HasService
	if canHaveKeys && !s.hasKey(keysKey) {
		w.Keys = keysPerPartition * max(hazardPartitions, p.Target.Partitions())
		w.OptionalKeys = w.Client == target.ByCommand
	}
}
