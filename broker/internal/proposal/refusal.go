package proposal

// Cause says why a proposal was refused. It decides the error code that a client gets. Nodes
// send it to each other, so a number never changes its meaning.
type Cause uint8

// The causes of a refusal. A node treats a number that it does not know as CauseOther.
const (
	CauseOther     Cause = 0
	CauseDiskFull  Cause = 1 // The leader, or a node that it needs for a majority, has no space.
	CauseBusy      Cause = 2 // The proposal has waited too long behind this node's earlier ones. It is never sent.
	CauseWithdrawn Cause = 3 // An earlier publish of the same Pipeline has failed. It is never sent.
)

// Refusal explains why a proposal is in no log and never will be. The zero value stands for a
// proposal that was accepted.
type Refusal struct {
	Cause Cause
	Text  string // For people only. It is never empty in a real refusal.
}
