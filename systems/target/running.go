//det:ring0

package target

import (
	"fmt"
	"strconv"
)

// Node is an external broker: one that is already running, possibly on another machine. Its
// owner supplies commands that stand in for signals. Each command is a binary and its
// arguments, run without a shell. An empty command means that the action is unavailable.
type Node struct {
	Address string   `json:"address"`          // host:port for clients, as the cluster advertises it.
	HTTP    string   `json:"http,omitempty"`   // host:port of the admin API, if the system has one.
	Start   []string `json:"start,omitempty"`  // Starts the broker; must be harmless if it is running.
	Kill    []string `json:"kill,omitempty"`   // Kills the broker immediately, like SIGKILL.
	Stop    []string `json:"stop,omitempty"`   // Stops the broker gracefully, like SIGTERM.
	Pause   []string `json:"pause,omitempty"`  // Freezes the broker, like SIGSTOP.
	Resume  []string `json:"resume,omitempty"` // Resumes a frozen broker, like SIGCONT.
}

// MaxRunning is the maximum number of brokers in an external cluster.
const MaxRunning = 9

// checkRunning validates an external cluster. It returns the first invalid key and the
// reason.
func (t Target) checkRunning(k Kind) (key, why string) {
	theirs := "is for brokers that Pestle starts; those of " + t.runningKey() + " run already"
	switch {
	case len(t.Flags) > 0:
		return "target.flags", theirs
	case t.Version != "":
		return "target.version", theirs
	case t.Program != "":
		return "target.program", theirs
	case t.Durability != "":
		return "target.durability", theirs
	case t.Disk != "":
		return "target.disk", theirs
	case t.Plant != "":
		return "target.plant", theirs
	case t.Knobs != nil:
		return "target.knobs", theirs
	}
	switch most := k.Nodes[len(k.Nodes)-1]; {
	case most == 1 && len(t.Running) > 1:
		return "target.running", fmt.Sprintf("lists %d brokers; %s can have 1", len(t.Running), k.Name)
	case len(t.Running) > MaxRunning:
		return "target.running", fmt.Sprintf("lists %d brokers; there may be %d", len(t.Running), MaxRunning)
	case len(t.Running) != t.Size():
		return "target.nodes", fmt.Sprintf("is %d, but %s lists %d; leave it out", t.Size(), t.runningKey(), len(t.Running))
	}
	for i, n := range t.Running {
		at := "target.running." + strconv.Itoa(i)
		switch {
		case n.HTTP == "" && k.HTTP:
			return at + ".http", "is missing: host:port where " + k.Name + " answers questions about itself"
		case n.HTTP != "" && !k.HTTP:
			return at + ".http", "is not for " + k.Name + ", which is asked at its address"
		}
	}
	return "", ""
}

// runningKey returns the scenario key that lists the external brokers.
func (t Target) runningKey() string {
	if t.Address != "" {
		return "target.address"
	}
	return "target.running"
}

// checkStandalone validates target.address and target.http. It returns the invalid key and
// the reason.
func (t Target) checkStandalone(k Kind) (key, why string) {
	key = "target.address"
	switch {
	case t.Address == "" && t.HTTP == "":
		return "", ""
	case t.Address == "":
		key = "target.http"
	}
	switch {
	case !k.Standalone:
		return key, "is for kind " + nsq().Name + "; list the running brokers of " + k.Name + " under target.running"
	case t.Address == "":
		return key, "needs target.address beside it"
	case t.HTTP == "":
		return key, "needs target.http beside it: the drain is proven by the broker's statistics"
	case len(t.Running) > 1 || len(t.Running) == 1 && (t.Running[0].Address != t.Address || t.Running[0].HTTP != t.HTTP):
		return key, "cannot be with target.running; list every broker there"
	}
	return "", ""
}
