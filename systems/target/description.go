//det:ring0

package target

import (
	"slices"
	"strings"
)

// FilePrefix starts the kind of a system that is described in a file, as in file:beanstalkd.
// The prefix keeps such a system apart from the built-in ones in reports and gate policies.
const FilePrefix = "file:"

// SetupFailure is part of every error that a mistake in a system file causes during a run.
// Reports look for it in the stored text of the error, to tell it from a failure of Pestle.
const SetupFailure = "the system file does not work"

// Description is the content of a system file (the scenario key target.file): how to start a
// system that has no built-in adapter, and how to start its client. Commands, variables and
// files may contain placeholders such as {port}; see docs/guides/extending.md.
type Description struct {
	Name  string `json:"name"`
	About string `json:"about,omitempty"`
	Dir   string `json:"dir"`   // Absolute path of the file's directory, in which all commands run.
	Nodes []int  `json:"nodes"` // Supported cluster sizes, ascending; the first is the default.

	Start   []string `json:"start"`             // Command that runs one node in the foreground.
	Prepare []string `json:"prepare,omitempty"` // Command that runs once for each node before its first start.
	Client  []string `json:"client"`            // Command that runs the client, which speaks the client protocol.

	Env      map[string]string  `json:"env,omitempty"`   // Environment variables of Start and Prepare.
	Files    map[string]string  `json:"files,omitempty"` // Templates of each node's files, by file name.
	Peers    PeerList           `json:"peers"`
	Settings []DescribedSetting `json:"settings,omitempty"`

	StartWithin int64 `json:"start_within"` // Timeout of a node's first start, in nanoseconds.

	// User is the name, or UID[:GID], of the user that runs Start and Prepare if Pestle runs as root.
	User string `json:"user,omitempty"`

	// StopSignal is the signal of a graceful stop; "" means SIGTERM. See form.StopSignals.
	StopSignal string `json:"stop_signal,omitempty"`

	// StopCodes are the additional exit codes of a node that stopped gracefully.
	StopCodes []int `json:"stop_codes,omitempty"`

	Can      []Capability      `json:"can,omitempty"` // The capabilities of the system and its client; see Describable.
	Promises DescribedPromises `json:"promises"`

	Log DescribedLog `json:"log,omitzero"`
}

// DescribedLog holds phrases that rank the entries of a described system's log, without regard
// to case; see systems.LogPatterns.
type DescribedLog struct {
	Ignore   []string `json:"ignore,omitempty"`
	Serious  []string `json:"serious,omitempty"`
	Expected []string `json:"expected,omitempty"`
	Error    []string `json:"error,omitempty"`
}

// PeerList says how the placeholder {peers} lists the nodes of a cluster.
type PeerList struct {
	// Each is the template for one node. The results of a template of one word are joined
	// with Separator. A template of several words yields separate command arguments.
	Each      []string `json:"each"`
	Separator string   `json:"separator"`
	Self      bool     `json:"self"` // Whether the list includes the node that is being started.
}

// DescribedSetting is a setting of a system file, which a scenario chooses in target.settings.
type DescribedSetting struct {
	Name    string   `json:"name"`
	About   string   `json:"about,omitempty"`
	Choices []string `json:"choices"` // Allowed values; the first is the default.

	// Arguments has one list of command arguments for each choice, which replaces the
	// setting's placeholder. If it is empty, the choice itself replaces the placeholder.
	Arguments [][]string `json:"arguments,omitempty"`
}

// DescribedPromises are the guarantees that a system file declares; see systems.Promises.
type DescribedPromises struct {
	Order             string            `json:"order"`
	Available         bool              `json:"available,omitempty"`
	Punctual          bool              `json:"punctual,omitempty"`
	CountsAttempts    bool              `json:"counts_attempts,omitempty"`
	AtomicBatches     bool              `json:"atomic_batches,omitempty"`
	UniquePositions   bool              `json:"unique_positions,omitempty"`
	SurvivesPowerLoss bool              `json:"survives_power_loss,omitempty"`
	Not               map[string]string `json:"not,omitempty"` // Reasons, by the name of a property that is not guaranteed, or of a hazard that is not survived.
}

// Describable lists the capabilities that a system file can claim. Touch and Forget imply Lease, and
// RequeueDelay implies Requeue. Kills, stops, pauses, power losses, and disk, network and clock faults
// need none.
func Describable() []Capability {
	return []Capability{Defer, Batch, Lease, Forget, Touch, Requeue, RequeueDelay, LateSubscriber, LateChannel, Leader, Wipe}
}

// Describe returns the kind of the target's system: the one that its system file describes,
// or else the built-in kind of that name.
func (t Target) Describe() (Kind, error) {
	if t.Description != nil {
		return t.Description.Kind(), nil
	}
	if t.Absent() {
		return none(), nil
	}
	return Find(t.Kind)
}

// Target returns a target of the described system with the default size and settings.
func (d *Description) Target() Target {
	t := Target{Kind: FilePrefix + d.Name, Description: d}
	if len(d.Nodes) > 0 && d.Nodes[0] > 1 {
		t.Nodes = d.Nodes[0]
	}
	return t.Complete()
}

// Kind returns the sizes, settings and capabilities of the described system.
func (d *Description) Kind() Kind {
	k := Kind{Name: FilePrefix + d.Name, About: d.About, Nodes: d.Nodes, Can: d.capabilities(), Cannot: Reasons{}}
	for _, s := range d.Settings {
		k.Settings = append(k.Settings, Setting{Name: s.Name, About: s.About, Choices: s.Choices})
	}
	for _, c := range Capabilities() {
		switch {
		case slices.Contains(k.Can, c.Name):
		case slices.Contains(Describable(), c.Name):
			k.Cannot[c.Name] = "the system file does not list " + string(c.Name) + " under can"
		case c.Name == PeerLinks:
			k.Cannot[c.Name] = "the system file allows only one node"
		default:
			k.Cannot[c.Name] = "a system file cannot provide the capability " + string(c.Name) + ", which needs an adapter written in Go"
		}
	}
	k.deriveLacks()
	return k
}

// capabilities returns the claimed capabilities and those that follow from them.
func (d *Description) capabilities() []Capability {
	can := slices.Clone(d.Can)
	add := func(c Capability, when bool) {
		if when && !slices.Contains(can, c) {
			can = append(can, c)
		}
	}
	add(Requeue, slices.Contains(can, RequeueDelay))
	add(Lease, slices.Contains(can, Touch) || slices.Contains(can, Forget))
	add(Forget, slices.Contains(can, Lease))
	add(Credit, true) // Pestle decides how many messages a consumer fetches
	add(PeerLinks, slices.ContainsFunc(d.Nodes, func(n int) bool { return n > 1 }))
	return can
}

// ReplacePlaceholders replaces each {name} in a template with value(name). A name starts
// with a letter, and continues with letters, digits, _ and -. All other braces are left as
// they are, and so is a shell variable, ${name}. The text {{name}} becomes {name}.
func ReplacePlaceholders(template string, value func(name string) string) string {
	var out strings.Builder
	for i := 0; i < len(template); {
		rest := template[i:]
		if name := leadingPlaceholder(rest[1:]); name != "" && rest[0] == '$' {
			out.WriteString(rest[:len(name)+3])
			i += len(name) + 3
		} else if name != "" && rest[0] == '{' && strings.HasPrefix(rest[len(name)+3:], "}") {
			out.WriteString("{" + name + "}")
			i += len(name) + 4
		} else if name := leadingPlaceholder(rest); name != "" {
			out.WriteString(value(name))
			i += len(name) + 2
		} else {
			out.WriteByte(rest[0])
			i++
		}
	}
	return out.String()
}

// WholePlaceholder returns the name of the placeholder that makes up all of a word, or "".
func WholePlaceholder(word string) string {
	if name := leadingPlaceholder(word); len(name)+2 == len(word) {
		return name
	}
	return ""
}

// leadingPlaceholder returns the name of the placeholder at the start of text, or "".
func leadingPlaceholder(text string) string {
	if !strings.HasPrefix(text, "{") {
		return ""
	}
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z':
		case i > 1 && (c >= '0' && c <= '9' || c == '_' || c == '-'):
		case c == '}':
			return text[1:i]
		default:
			return ""
		}
	}
	return ""
}
