//det:ring0

package target

import (
	"fmt"
	"strconv"
)

// Node is a broker that runs already, somewhere. Its owner's commands do to it what
// signals do to a process of this machine. Each is a program with its arguments, which
// no shell reads; an empty one does not exist.
type Node struct {
	Address string   `json:"address"`          // host:port where clients connect, as the cluster itself tells them
	HTTP    string   `json:"http,omitempty"`   // host:port of its administration, for kinds that have one
	Start   []string `json:"start,omitempty"`  // after it was killed or stopped; fine with one that runs
	Kill    []string `json:"kill,omitempty"`   // at once, as SIGKILL does
	Stop    []string `json:"stop,omitempty"`   // in order, as SIGTERM does
	Pause   []string `json:"pause,omitempty"`  // as SIGSTOP does
	Resume  []string `json:"resume,omitempty"` // as SIGCONT does
}

// MaxRunning is how many brokers a running cluster can have.
const MaxRunning = 9

// running looks at a target that runs already.
func (t Target) running(k Kind) (key, why string) {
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

// runningKey returns the scenario key that names the brokers which run already.
func (t Target) runningKey() string {
	if t.Address != "" {
		return "target.address"
	}
	return "target.running"
}

// standalone checks target.address and target.http, and returns the wrong key and why.
func (t Target) standalone(k Kind) (key, why string) {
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
