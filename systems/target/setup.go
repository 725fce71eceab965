//det:ring0

package target

import "slices"

// Setup holds the settings that were in force in a run.
type Setup struct {
	Settings []InForce `json:"settings"`           // those that decide durability or order, as the brokers reported them
	Twin     *Twin     `json:"twin,omitempty"`     // what the workload's topic took from the owner's; missing if Pestle alone configured the brokers
	Replayed bool      `json:"replayed,omitempty"` // whether the twin is the one that an earlier run recorded
}

// InForce is a property as brokers have reported it.
type InForce struct {
	Property
	Brokers []string `json:"brokers,omitempty"` // the brokers that have this value, if others have another
	Matters bool     `json:"matters,omitempty"` // whether the summary shows it
	File    string   `json:"file,omitempty"`    // for a value that can lose messages or stall clients, the owner's file that sets it as FILE:LINE, or only FILE if no line was found
}

// Endangered is a setting in force with its danger.
type Endangered struct {
	*InForce
	Danger Danger
}

// DangersIn returns the settings of a setup that can lose messages. They point into it.
func (t Target) DangersIn(s *Setup) []Endangered { return s.endangered(t.Dangers) }

// endangered returns the settings in which a function finds a danger.
func (s *Setup) endangered(dangersOf func(Properties) []Danger) (found []Endangered) {
	var all Properties
	for _, setting := range s.Settings {
		all = append(all, setting.Property)
	}
	for i, setting := range s.Settings {
		for _, d := range dangersOf(append(s.besides(setting), all...)) {
			if d.Name == setting.Name {
				found = append(found, Endangered{&s.Settings[i], d})
			}
		}
	}
	return found
}

// besides returns a setting, and those with which its first broker also differs from others.
func (s *Setup) besides(setting InForce) Properties {
	list := Properties{setting.Property}
	for _, other := range s.Settings {
		if len(setting.Brokers) > 0 && slices.Contains(other.Brokers, setting.Brokers[0]) {
			list = append(list, other.Property)
		}
	}
	return list
}
