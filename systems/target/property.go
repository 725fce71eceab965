//det:ring0

package target

import (
	"cmp"
	"slices"
	"strings"
)

// Origin says who decided the value of a Property.
type Origin string

// Values of an Origin, in their order of precedence.
const (
	FromScenario Origin = "scenario" // target.settings or target.flags
	FromTopic    Origin = "topic"    // a topic of the owner's, or the policy that covers it
	FromBroker   Origin = "broker"   // the broker's configuration, or its built-in default
	FromPestle   Origin = "pestle"   // Pestle's choice
)

// FlagsKey is the Source of a property that the scenario's flags set.
const FlagsKey = "target.flags"

// settingsKey precedes the name of a setting in the Source of a property.
const settingsKey = "target.settings."

// Property is a setting of a topic or a broker, in the system's own words.
type Property struct {
	Name    string `json:"name"`              // the system's name for it, such as min.insync.replicas
	Value   string `json:"value"`             // its value; empty if it is unknown
	Origin  Origin `json:"origin,omitempty"`  // who decided it: scenario, topic, broker or pestle
	Source  string `json:"source,omitempty"`  // the scenario key, or the name of the owner's topic or policy, that has it
	Key     string `json:"key,omitempty"`     // the name under which its source sets it, if that is another
	Policy  bool   `json:"policy,omitempty"`  // whether the source is a policy
	Unknown string `json:"unknown,omitempty"` // why it could not be read
}

// OwnersKey returns the name under which the property's source sets it.
func (p Property) OwnersKey() string { return cmp.Or(p.Key, p.Name) }

// IsOwners reports whether the brokers' owner decided the value, if only by keeping a default.
func (p Property) IsOwners() bool { return p.Origin == FromTopic || p.Origin == FromBroker }

// Properties is a list in which the first property of each name counts.
type Properties []Property

// Find returns the property with a name, and reports whether there is one.
func (list Properties) Find(name string) (Property, bool) {
	i := slices.IndexFunc(list, func(p Property) bool { return p.Name == name })
	if i < 0 {
		return Property{}, false
	}
	return list[i], true
}

// Value returns the value of a property, or "" if the list lacks it.
func (list Properties) Value(name string) string {
	p, _ := list.Find(name)
	return p.Value
}

// String returns the properties as NAME=VALUE, with commas between them.
func (list Properties) String() string {
	var words []string
	for _, p := range list {
		words = append(words, p.Name+"="+cmp.Or(p.Value, "unknown"))
	}
	return strings.Join(words, ", ")
}

// Over returns the list, followed by the other properties whose names it lacks.
func (list Properties) Over(others Properties) Properties {
	all := slices.Clone(list)
	for _, p := range others {
		if _, has := all.Find(p.Name); !has {
			all = append(all, p)
		}
	}
	return all
}

// Only returns the properties that pass a test.
func (list Properties) Only(keep func(Property) bool) Properties {
	return slices.DeleteFunc(slices.Clone(list), func(p Property) bool { return !keep(p) })
}

// Chosen returns a property that is Pestle's choice.
func Chosen(name, value string) Property {
	return Property{Name: name, Value: value, Origin: FromPestle}
}

// Flagged returns a property that target.flags sets under a key. The value "" stands for any.
func Flagged(name, key, value string) Property {
	p := Property{Name: name, Value: value, Origin: FromScenario, Source: FlagsKey}
	if key != name {
		p.Key = key
	}
	return p
}

// BySetting returns a property that follows from one of target.settings. It is Pestle's choice unless the
// scenario has set it. A plan cannot tell a default from the same value in the scenario, apart from the
// settings that it leaves to the owner.
func (t Target) BySetting(setting, name, value string) Property {
	s := t.describeSetting(setting)
	given, has := t.Settings[setting]
	if !has || given == s.byDefault() && !t.leavesToOwner(s) {
		return Chosen(name, value)
	}
	return Property{Name: name, Value: value, Origin: FromScenario, Source: settingsKey + setting}
}

// ByPrecedence merges what the scenario and Pestle want with the properties of the target's twin. The
// scenario's come first, and include those that contradict each other.
func (t Target) ByPrecedence(wanted Properties) Properties {
	all := wanted.Only(func(p Property) bool { return p.Origin == FromScenario })
	if t.Twin != nil {
		all = all.Over(t.Twin.Properties)
	}
	return all.Over(wanted)
}
