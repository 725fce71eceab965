//det:ring0

package target

import "slices"

// Kinds lists the systems that a scenario can name; the first is the default. The
// lists and maps of a Kind are shared and must not be changed.
func Kinds() []Kind { return slices.Clone(kinds) }

// kinds is built once, because Find is called for every fault of every plan.
//
//det:table never written
var kinds = allKinds()

func allKinds() []Kind {
	all := []Kind{
		pestle(),
		activemq(),
		beanstalkd(),
		kafka(),
		nats(),
		nsq(),
		rabbitmq(),
		rabbitmqStream(),
		redis(),
	}
	for i := range all {
		all[i].deriveLacks()
	}
	return all
}

// deriveLacks translates the unsupported capabilities (Cannot) into the scenario keys that
// they rule out (Lacks), for the system and for each of its settings.
func (k *Kind) deriveLacks() {
	for _, c := range k.Can {
		delete(k.Cannot, c) // Can overrides the limits that third-party systems have by default
	}
	k.Lacks = k.Cannot.byKey()
	for i := range k.Settings {
		s := &k.Settings[i]
		for _, choice := range s.Choices {
			if keys := s.Cannot[choice].byKey(); len(keys) > 0 {
				if s.Lacks == nil {
					s.Lacks = map[string]map[string]string{}
				}
				s.Lacks[choice] = keys
			}
		}
	}
}
