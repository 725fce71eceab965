//det:ring0

package target

import (
	"slices"
	"strings"
)

// This file handles a run that cannot see the topics of the brokers' owner.

// topicSettings returns the settings that together say how a topic is stored.
func (t Target) topicSettings() []Setting {
	k, _ := Find(t.Kind) // an unknown kind has no settings
	return slices.DeleteFunc(slices.Clone(k.Settings), func(s Setting) bool {
		return s.property == "" || s.property == "partitions" || s.property == "replicas" && t.Size() == 1
	})
}

// WhyTopicsUnknown returns a clause if the owner's topics were not seen, and the scenario does not say in full how
// they are stored. Otherwise it returns "".
func (t Target) WhyTopicsUnknown() string {
	settings := t.topicSettings()
	isDescribed := len(settings) > 0 && !slices.ContainsFunc(settings, t.isOpen)
	if t.Twin == nil || len(t.Twin.Topics) > 0 || isDescribed {
		return ""
	}
	return t.Twin.Unseen
}

// WaysToKnowTopics returns the imperative clauses that close that gap, as one phrase.
func (t Target) WaysToKnowTopics() string {
	way := "test a Compose project in which a job creates them"
	switch {
	case t.Existing():
		way = "use an account that may list them"
	case t.Config == nil:
		way = "let a job of the project create them"
	}
	var missing []string
	for _, s := range t.topicSettings() {
		if t.isOpen(s) {
			missing = append(missing, "target.settings."+s.Name+" ("+strings.Join(s.Choices, ", ")+")")
		}
	}
	if missing == nil {
		return way
	}
	return "describe them with " + strings.Join(missing, " and ") + ", or " + way
}
