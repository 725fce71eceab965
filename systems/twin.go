package systems

import (
	"context"

	"pestle/systems/target"
)

// Imitator is a System whose topics have properties of their own. On brokers that their owner configures,
// the workload's topic gets those of the owner's topics; see target.Target.ByPrecedence.
type Imitator interface {
	SettingsReader

	// ObserveTopics asks a node about the topics that exist, and about the defaults for a new one. It
	// changes none of them. topic is the workload's, which may not exist yet. What the account may not
	// read is no error, but is named in the result.
	ObserveTopics(ctx context.Context, n Node, topic string) (target.Observed, error)
}

// SettingsReader is a System whose nodes report the settings that decide durability and order.
type SettingsReader interface {
	// Wanted returns the properties that the scenario, the twin and Pestle ask for, by precedence. The
	// value "" stands for one that the broker spells differently.
	Wanted() target.Properties

	// ReadSettings asks a node for the properties of the workload's topic, of one of its channels, and
	// of the node itself. Those that it could not read are in the list too, as unknown. An error means that
	// another attempt may read more.
	ReadSettings(ctx context.Context, n Node, topic, channel string) (target.Properties, error)
}

// Unread returns properties whose values are unknown, for the reason in a clause.
func Unread(why string, names ...string) (list target.Properties) {
	for _, name := range names {
		list = append(list, target.Property{Name: name, Unknown: why})
	}
	return list
}

// Reported returns a property as a broker has reported it.
func Reported(name, value string) target.Property {
	return target.Property{Name: name, Value: value, Origin: target.FromBroker}
}
