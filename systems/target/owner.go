//det:ring0

package target

import "slices"

// ConfiguredByOwner reports whether the brokers run with their owner's configuration, and not with
// one that Pestle wrote: those of a Compose project, of an existing cluster and of target.config. The
// workload's topic is then a twin of the owner's.
func (t Target) ConfiguredByOwner() bool { return t.ConfiguredElsewhere() || t.Config != nil }

// leavesToOwner reports whether a setting has no default in plans of the target, because the twin decides it.
func (t Target) leavesToOwner(s Setting) bool { return s.property != "" && t.ConfiguredByOwner() }

// isOpen reports whether the twin decides a setting.
func (t Target) isOpen(s Setting) bool {
	_, given := t.Settings[s.Name]
	return !given && t.leavesToOwner(s)
}

// mayHave reports whether a setting has one of the values, or can get it from a twin.
func (t Target) mayHave(setting string, values ...string) bool {
	return t.isOpen(t.describeSetting(setting)) || slices.Contains(values, t.Settings[setting])
}

func (t Target) describeSetting(name string) Setting {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	for _, s := range k.Settings {
		if s.Name == name {
			return s
		}
	}
	return Setting{}
}

// Setting returns the value of one of target.settings. One that the scenario leaves to the owner has the
// twin's value, or else its default.
func (t Target) Setting(name string) string {
	if value, given := t.Settings[name]; given {
		return value
	}
	s := t.describeSetting(name)
	switch {
	case s.property == "":
		return ""
	case t.Twin != nil && s.takes(t.Twin.Properties.Value(s.property)):
		return t.Twin.Properties.Value(s.property)
	}
	return s.byDefault()
}

// Settled returns the target with a value for each setting that the scenario leaves to the owner.
func (t Target) Settled() Target {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	for _, s := range k.Settings {
		if t.isOpen(s) {
			t = t.with(s.Name, t.Setting(s.Name))
		}
	}
	return t
}
