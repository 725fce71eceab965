package checker

import (
	"strings"

	"pestle/faults"
	"pestle/hazards"
)

// anyBroker is the broker number that matches every broker. It stands for an unidentified
// broker or for all brokers.
const anyBroker = hazards.AnyBroker

// brokerNumbers maps broker names to numbers, assigned from 1 in order of appearance.
type brokerNumbers map[string]int

// of returns the number of the named broker, or anyBroker if name is not a broker's name.
func (b brokerNumbers) of(name string) int {
	if n, known := b[name]; known {
		return n
	}
	if role, ok := faults.RoleOf(name); !ok || role != faults.Broker {
		return anyBroker
	}
	n := len(b) + 1
	b[strings.Clone(name)] = n
	return n
}

// maybeSameBroker reports whether a and b may be the same broker: they are equal, or one is
// anyBroker.
func maybeSameBroker(a, b int) bool { return a == b || a == anyBroker || b == anyBroker }

// grown returns list, extended with zero values so that broker is a valid index.
func grown[T any](list []T, broker int) []T {
	for len(list) <= broker {
		var none T
		list = append(list, none)
	}
	return list
}
