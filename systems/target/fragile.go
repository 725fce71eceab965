//det:ring0

package target

import (
	"strings"

	"pestle/hazards"
)

// FragileHazards returns the hazards that a system file can list under promises.not.
func FragileHazards() (names []string) {
	for _, h := range hazards.All() {
		if h.Disclaimer != 0 {
			names = append(names, h.Name)
		}
	}
	return names
}

// WhyFragile returns a sentence if the system is documented not to survive a fault, and "" otherwise. A known
// bug is a Trigger instead.
func (t Target) WhyFragile(f hazards.Fragility) string {
	if t.Description == nil {
		k, _ := Find(t.Kind) // an unknown kind promises to survive everything
		return k.fragile[f]
	}
	for _, h := range hazards.All() {
		reason := t.Description.Promises.Not[h.Name]
		if h.Disclaimer == f && reason != "" {
			return "The system file does not promise to survive " + h.Name + ": " + strings.TrimSuffix(reason, ".") + "."
		}
	}
	return ""
}
