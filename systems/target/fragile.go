//det:ring0

package target

import "strings"

// Fragility is a fault that a vendor disclaims even for its recommended durable setup. A known bug is a Trigger.
type Fragility string

// Values of a Fragility. Each has the name of a hazard.
const (
	FragileKill      Fragility = "node-crash"         // any kill or power loss
	FragileBlackout  Fragility = "cluster-power-loss" // a power loss of all brokers
	FragileDirectory Fragility = "directory-loss"     // a power loss that undoes changes of directories
	FragileWrite     Fragility = "write-error"        // a failed write
	FragileSync      Fragility = "sync-error"         // a failed sync, and then a power loss
	FragileStop      Fragility = "graceful-stop"      // a graceful stop
	FragileDelay     Fragility = "delayed-messages"   // a crash while a message is delayed
	FragileHandover  Fragility = "redelivery"         // a consumer that dies and never returns
)

// FragileHazards returns the hazards that a system file can list under promises.not.
func FragileHazards() []string {
	return []string{
		string(FragileKill), string(FragileBlackout), string(FragileDirectory), string(FragileWrite), string(FragileSync),
		string(FragileStop), string(FragileDelay), string(FragileHandover),
	}
}

// WhyFragile returns a sentence if the system is documented not to survive a fault, and "" otherwise.
func (t Target) WhyFragile(f Fragility) string {
	if t.Description == nil {
		k, _ := Find(t.Kind) // an unknown kind promises to survive everything
		return k.fragile[f]
	}
	if reason := t.Description.Promises.Not[string(f)]; reason != "" {
		return "The system file does not promise to survive " + string(f) + ": " + strings.TrimSuffix(reason, ".") + "."
	}
	return ""
}
