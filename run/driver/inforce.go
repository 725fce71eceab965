package driver

import (
	"pestle/run/internal/brokers/inforce"
	"pestle/systems"
	"pestle/systems/target"
)

// readSetup reads the settings back from the brokers, once the topic and its first channels exist.
func (l *runner) readSetup(nodes []systems.Node, channels []string) error {
	system, reads := l.system.(systems.SettingsReader)
	if !reads || !l.Plan.TestsBroker() || l.settingsAsked.Swap(true) {
		return nil
	}
	settings, err := inforce.Read(l.ctx, system, l.Plan.Target, nodes, l.Plan.Workload.Topic, channels[len(channels)-1])
	l.post(func() { l.settings = settings })
	if err != nil {
		return err
	}
	return l.findMemoryLimits(nodes)
}

// setup returns what the run has learned of its brokers' settings, or nil.
func (l *runner) setup() *target.Setup {
	if l.settings == nil && l.Plan.Target.Twin == nil {
		return nil
	}
	return &target.Setup{Settings: append([]target.InForce{}, l.settings...), Twin: l.Plan.Target.Twin, Replayed: l.twin.replayed}
}
