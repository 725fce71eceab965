//det:ring0

package target

// Change is a request that an operator makes to a running cluster.
type Change string

// The cluster changes. The name in parentheses is the Capability that the system needs.
const (
	AddNode     Change = "add"      // Make a new, running node a voter (Resize).
	RemoveNode  Change = "remove"   // Take a node out of the cluster (Resize).
	ReplaceNode Change = "replace"  // Put a new, running node in the place of another (Replace).
	DrainNode   Change = "drain"    // Move all leadership away from a node (Maintenance).
	UndrainNode Change = "undrain"  // Let a node be leader again after DrainNode (Maintenance).
	Finalize    Change = "finalize" // Finish an upgrade, such as by raising the data format version (FinishUpgrade).
)

// MaxLevel is the highest feature level of Pestle's own broker.
const MaxLevel = 5
