//det:ring0

package target

import (
	"fmt"
	"slices"
	"strconv"
)

// Node is an external broker: one that is already running, possibly on another machine. Its
// owner supplies commands that stand in for signals. Each command is a binary and its
// arguments, run without a shell. An empty command means that the action is unavailable.
type Node struct {
	Service string   `json:"service,omitempty"` // The broker's service in the plan's Compose project, which needs no commands.
	Address string   `json:"address"`           // The host:port for clients, as the cluster advertises it.
	HTTP    string   `json:"http,omitempty"`    // The host:port of the admin API, if the system has one.
	Start   []string `json:"start,omitempty"`   // Starts the broker; must be harmless if it is running.
	Kill    []string `json:"kill,omitempty"`    // Kills the broker immediately, like SIGKILL.
	Stop    []string `json:"stop,omitempty"`    // Stops the broker gracefully, like SIGTERM.
	Pause   []string `json:"pause,omitempty"`   // Freezes the broker, like SIGSTOP.
	Resume  []string `json:"resume,omitempty"`  // Resumes a frozen broker, like SIGCONT.
}

// InProject reports whether the brokers are services of a Compose project, which the run owns.
func (t Target) InProject() bool {
	return t.Project || len(t.Running) > 0 && t.Running[0].Service != ""
}

// Existing reports whether the brokers run before and after the run, and may hold real data.
func (t Target) Existing() bool { return len(t.Running) > 0 && !t.InProject() }

// ServesHTTP reports whether Pestle knows the HTTP port of every broker.
func (t Target) ServesHTTP() bool {
	return !slices.ContainsFunc(t.Running, func(n Node) bool { return n.HTTP == "" })
}

// MaxRunning is the maximum number of brokers in an external cluster.
const MaxRunning = 9

// checkRunning validates an external cluster. It returns the first invalid key and the
// reason.
func (t Target) checkRunning(k Kind) (key, why string) {
	const notExternal = "applies only to brokers that Pestle starts, not to those in target.running"
	switch {
	case len(t.Flags) > 0:
		return "target.flags", notExternal
	case t.Version != "":
		return "target.version", notExternal
	case t.Program != "":
		return "target.program", notExternal
	case t.Durability != "":
		return "target.durability", notExternal
	case t.Disk != "":
		return "target.disk", notExternal
	case t.Plant != "":
		return "target.plant", notExternal
	case t.TLS:
		return "target.tls", notExternal
	case t.Knobs != nil:
		return "target.knobs", notExternal
	}
	switch most := k.Nodes[len(k.Nodes)-1]; {
	case most == 1 && len(t.Running) > 1:
		return "target.running", fmt.Sprintf("lists %d brokers, but Pestle supports only 1 for %s", len(t.Running), k.Name)
	case len(t.Running) > MaxRunning:
		return "target.running", fmt.Sprintf("lists %d brokers; the maximum is %d", len(t.Running), MaxRunning)
	case len(t.Running) != t.Size():
		return "target.nodes", fmt.Sprintf("is %d, but target.running lists %d; remove target.nodes", t.Size(), len(t.Running))
	}
	for i, n := range t.Running {
		at := "target.running." + strconv.Itoa(i)
		switch {
		case n.HTTP == "" && k.HTTP && k.WithoutHTTP == nil:
			return at + ".http", "is missing; set it to the host:port of this " + k.Name + " broker's HTTP API"
		case n.HTTP != "" && !k.HTTP:
			return at + ".http", "does not apply to " + k.Name + ", which has no separate HTTP API; remove it"
		}
	}
	return "", ""
}
