//det:ring0

package target

import "slices"

// idempotence is the name of a setting that a system has if Pestle's own client for it can be an
// idempotent producer.
const idempotence = "idempotence"

// PrefersIdempotence reports whether the settings ask for idempotent delivery wherever it is
// possible.
func (t Target) PrefersIdempotence() bool { return t.Settings[idempotence] == "auto" }

// RefusesIdempotence returns why a client cannot have the target recognize its retries, or "" if
// it can. client is the workload's client; "" is Pestle's own.
func (t Target) RefusesIdempotence(client string) (why string) {
	if client == GoLibrary || client == ByCommand {
		return ""
	}
	k, _ := Find(t.Kind) // an unknown kind has no settings
	if client != "" || !slices.ContainsFunc(k.Settings, func(s Setting) bool { return s.Name == idempotence }) {
		return "idempotent delivery needs a client that sends idempotency keys; set workload.client to " + GoLibrary + " or to a program"
	}
	for _, s := range k.Settings {
		if value := t.Settings[s.Name]; len(s.Idempotent) > 0 && !slices.Contains(s.Idempotent, value) {
			return "idempotent delivery needs target.settings." + s.Name + " to be " + alternatives(s.Idempotent) + ", but it is " + value
		}
	}
	return ""
}

// Compacts reports whether the second copy of a message may replace the first.
func (t Target) Compacts() bool {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	return slices.ContainsFunc(k.Settings, func(s Setting) bool { return s.Compacts != "" && t.Settings[s.Name] == s.Compacts })
}
