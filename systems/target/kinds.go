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

// deriveLacks fills in the Lacks of the kind and of its settings from their Cannot.
func (k *Kind) deriveLacks() {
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
