//det:ring0

package scenarios

// Send says how inputs reach an application without Pestle's own client.
type Send struct {
	Command []string `json:"command,omitempty"` // Long-running program that reads one input on each line.
}

// OwnInputs reports whether the inputs go through the user's command or HTTP. a may be nil.
func (a *Application) OwnInputs() bool { return a != nil && a.Send != nil }
