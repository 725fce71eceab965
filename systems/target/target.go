//det:ring0

// Package target is what a scenario may say of a system under test: which there
// are, what can be set of each, and what it cannot do. It is data; how a system is
// run stands in its folder beside this one.
//
//	kind, err := target.Find("nsq")
//	key, why := t.Contradiction() // target.disk, "is for …"
package target

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Target is the system under test of one run.
type Target struct {
	Kind       string            `json:"kind"`                 // name of a Kind
	Version    string            `json:"version,omitempty"`    // of its release; "": the newest that is installed
	Nodes      int               `json:"nodes,omitempty"`      // brokers in the cluster, broker-1 to broker-<nodes>; 0 means 1
	Durability string            `json:"durability,omitempty"` // one of the kind's
	Settings   map[string]string `json:"settings,omitempty"`   // of the kind's, by name; each has a value
	Running    []Node            `json:"running,omitempty"`    // its brokers, when they run already and Pestle must not start them
	Flags      []string          `json:"flags,omitempty"`      // extra flags for the target's program

	// Address and HTTP name one broker that runs already and gets no faults. Complete
	// makes it the only one of Running.
	Address string `json:"address,omitempty"` // host:port where clients connect
	HTTP    string `json:"http,omitempty"`    // host:port of its HTTP interface

	// What only a broker of this module has.
	Program string `json:"program,omitempty"` // path of the Pestle whose broker it is, an older one for example; "": this one's
	Disk    string `json:"disk,omitempty"`    // "" an honest disk, DiskSlow or DiskLying
	Plant   string `json:"plant,omitempty"`   // id of the planted bug that it has; "" none
	Knobs   *Knobs `json:"knobs,omitempty"`   // nil: its own
}

// DiskSlow is an honest disk that takes 20 ms and more for each sync, as one that
// turns does.
const DiskSlow = "slow"

// DiskLying is the disk that acknowledges syncs it did not do: a control that
// must fail.
const DiskLying = "lying"

// Knobs are sizes of the broker that change when things happen and never what
// it promises. Bytes.
type Knobs struct {
	FileSize int64 `json:"file_size"`         // of a journal file
	Cache    int64 `json:"cache"`             // of bodies in memory; others are read back
	Log      int64 `json:"log,omitempty"`     // of entries in memory for brokers that lag, per group; who lags further gets a snapshot; 0: the broker's own
	Uneven   bool  `json:"uneven,omitempty"`  // each node has others, up to eight times these; see Of
	Largest  int64 `json:"largest,omitempty"` // message, and batch of them, that it takes; 0: 1 MiB and 5
	Ready    int64 `json:"ready,omitempty"`   // most messages that a consumer may ask for; 0: 2,500
	Groups   int64 `json:"groups,omitempty"`  // data groups that topics are spread over; 0: 4, and 1 in simulation
}

// unevenSizes is how many different sizes there are, each twice the one before.
const unevenSizes = 4

// Widest returns the largest sizes that a node may have.
func (k Knobs) Widest() Knobs { return k.Of(unevenSizes-1, 0) }

// Times returns how many times these sizes a node has, 1 to 8, in one of its lives
// where the world can change them.
func (k Knobs) Times(node, life int) int64 {
	if !k.Uneven {
		return 1
	}
	return 1 << ((node + life) % unevenSizes)
}

// Of returns the sizes of a node, likewise.
func (k Knobs) Of(node, life int) Knobs {
	times := k.Times(node, life)
	k.FileSize, k.Cache, k.Log = k.FileSize*times, k.Cache*times, k.Log*times
	return k
}

// Neighbours are other users of real brokers, with topics of their own. They do more
// than a history could hold, or a simulation afford. The zero value is none.
type Neighbours struct {
	Backlog int64 `json:"backlog,omitempty"` // messages that are published before the run, and that nobody reads
	Stalled int64 `json:"stalled,omitempty"` // connections to broker-1 that stop before the last byte of the largest batch
	Regular bool  `json:"regular,omitempty"` // at each broker one keeps an ephemeral channel, and one defers messages by hours
}

// Kind describes a system. Texts are clauses for people.
type Kind struct {
	Name, About string

	// Own tells that the brokers are of this module: they run in every world, and
	// have points, sizes, planted bugs and disks that can be chosen.
	Own bool

	Nodes      []int     // sizes of a cluster, ascending
	Durability []string  // the first is the default, and safe; empty: there is nothing to choose
	Settings   []Setting //
	Clients    []string  // that can be named beside the harness's own
	HTTP       bool      // its brokers have an address of their own for their administration
	Versions   bool      // a release can be chosen

	// Standalone reports that one broker of this kind can be named by target.address and
	// target.http.
	Standalone bool

	// Can and Cannot declare what the system and Pestle's adapter for it carry out. Every
	// capability is in exactly one of them.
	Can    []Capability
	Cannot Reasons

	// Lacks is derived from Cannot. It maps each scenario key that the system cannot have
	// (workload.defer, workload.channels[].forget) to the reason.
	Lacks map[string]string
}

// Setting is something that can be chosen of a system. It has Choices, or is a
// number.
type Setting struct {
	Name, About string
	Choices     []string // the first is the default
	Least, Most int64    // of a number; Least is the default
	AtStart     bool     // a broker is told when it is started: there is nothing to choose of one that runs

	// Optional reports that plans of earlier releases do not have the setting. The adapter
	// treats a missing value as the default.
	Optional bool

	// Cannot declares, for each choice, the capabilities that the choice takes away.
	Cannot map[string]Reasons

	// Lacks is derived from Cannot: for each choice, the scenario keys that it rules out, and why.
	Lacks map[string]map[string]string
}

// byDefault returns the value of a setting that nobody chose.
func (s Setting) byDefault() string {
	if len(s.Choices) > 0 {
		return s.Choices[0]
	}
	return strconv.FormatInt(s.Least, 10)
}

func (s Setting) takes(value string) bool {
	if len(s.Choices) > 0 {
		return slices.Contains(s.Choices, value)
	}
	n, err := strconv.ParseInt(value, 10, 64)
	return err == nil && strconv.FormatInt(n, 10) == value && s.Least <= n && n <= s.Most
}

// Find returns a kind by its name.
func Find(name string) (Kind, error) {
	for _, k := range kinds {
		if k.Name == name {
			return k, nil
		}
	}
	return Kind{}, fmt.Errorf("there is no system %q; pestle systems list names them", name)
}

// versionLetters are those that a version can have: it names folders.
const versionLetters = "0123456789.-abcdefghijklmnopqrstuvwxyz"

// Size is how many brokers the target begins with, at least 1.
func (t Target) Size() int { return max(1, t.Nodes) }

// Copies is how many brokers have each message, where a cluster copies them: all of
// three.
func (t Target) Copies() int { return min(t.Size(), 3) }

// Complete gives everything that was not chosen its default.
func (t Target) Complete() Target {
	k, err := Find(t.Kind)
	if err != nil {
		return t
	}
	if t.Address != "" && len(t.Running) == 0 {
		t.Running = []Node{{Address: t.Address, HTTP: t.HTTP}}
	}
	if t.Durability == "" && len(t.Running) == 0 && len(k.Durability) > 0 {
		t.Durability = k.Durability[0]
	}
	if len(k.Settings) > 0 {
		all := map[string]string{}
		for _, s := range k.Settings {
			if !s.AtStart || len(t.Running) == 0 {
				all[s.Name] = s.byDefault()
			}
		}
		maps.Copy(all, t.Settings)
		t.Settings = all
	}
	return t
}

// Contradiction returns the first key of a complete target that does not go with
// the others, as a scenario writes it, and why; "" when all do.
func (t Target) Contradiction() (key, why string) {
	k, err := Find(t.Kind)
	if err != nil {
		return "target.kind", "is wrong: " + err.Error()
	}
	if key, why := t.standalone(k); key != "" {
		return key, why
	}
	switch {
	case t.Program != "" && !k.Own:
		return "target.program", "is for Pestle's own broker"
	case t.Program != "" && !strings.HasPrefix(t.Program, "/"):
		return "target.program", fmt.Sprintf("is %q; write its whole path, from /", t.Program)
	case t.Disk != "" && !k.Own:
		return "target.disk", "is for Pestle's own broker"
	case t.Disk != "" && t.Disk != DiskSlow && t.Disk != DiskLying:
		return "target.disk", fmt.Sprintf("is %q; it can be %s or %s", t.Disk, DiskSlow, DiskLying)
	case t.Plant != "" && !k.Own:
		return "target.plant", "is for Pestle's own broker"
	case t.Knobs != nil && !k.Own:
		return "target.knobs", "are for Pestle's own broker"
	case t.Version != "" && !k.Versions:
		return "target.version", "cannot be chosen for " + k.Name
	case strings.Trim(t.Version, versionLetters) != "":
		return "target.version", fmt.Sprintf("is %q; write one such as 4.0.0", t.Version)
	case len(t.Running) > 0:
		if key, why := t.running(k); key != "" {
			return key, why
		}
		return t.settings(k)
	case !slices.Contains(k.Nodes, t.Size()) || t.Nodes < 0:
		return "target.nodes", fmt.Sprintf("is %d; %s can have %s", t.Nodes, k.Name, numbers(k.Nodes))
	case len(k.Durability) == 0 && t.Durability != "":
		return "target.durability", fmt.Sprintf("cannot be chosen for %s; see its target.flags and target.settings", k.Name)
	case len(k.Durability) > 0 && !slices.Contains(k.Durability, t.Durability):
		return "target.durability", fmt.Sprintf("is %q; for %s it can be %s", t.Durability, k.Name, strings.Join(k.Durability, ", "))
	}
	return t.settings(k)
}

func numbers(list []int) string {
	var words []string
	for _, n := range list {
		words = append(words, strconv.Itoa(n))
	}
	return strings.Join(words, ", ")
}

// settings looks at what was chosen of the kind's own settings.
func (t Target) settings(k Kind) (key, why string) {
	var names []string
	for _, s := range k.Settings {
		names = append(names, s.Name)
		switch value, given := t.Settings[s.Name]; {
		case s.AtStart && len(t.Running) > 0:
			if given {
				return "target.settings." + s.Name, "is for brokers that Pestle starts; those of " + t.runningKey() + " have their own"
			}
		case s.takes(value), s.Optional && !given:
		case len(s.Choices) > 0:
			return "target.settings." + s.Name, fmt.Sprintf("is %q; for %s it can be %s", value, k.Name, strings.Join(s.Choices, ", "))
		default:
			return "target.settings." + s.Name, fmt.Sprintf("is %q; for %s it can be %d to %d", value, k.Name, s.Least, s.Most)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		if !slices.Contains(names, name) {
			return "target.settings." + name, "is nothing that can be set of " + k.Name
		}
	}
	return "", ""
}
