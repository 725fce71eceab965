// Package bugs is the list of mistakes that can be built into the broker, to see
// whether the harness finds them. What goes wrong stands in list.yaml; how, in a
// patch beside it that is applied when a program is built. The broker's source
// knows nothing of them.
//
//	bug, err := bugs.Find("ack-before-fsync")
//	…
//	err = bug.Build(ctx, source, "pestle-ack-before-fsync")
package bugs

import (
	"cmp"
	"embed"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

//go:embed list.yaml *.patch
var files embed.FS

// Effect is what a change of the broker does to its users.
type Effect string

// The effects.
const (
	Harmful      Effect = "harmful"
	Harmless     Effect = "harmless"     // nobody may raise an alarm
	Unrepeatable Effect = "unrepeatable" // only the repetition of a run shows it
)

// Bug is one change that can be built in.
type Bug struct {
	Name   string `yaml:"name"`
	Class  string `yaml:"class"` // durability, replication, delivery, protocol, clock, liveness, memory; determinism
	Effect Effect `yaml:"effect"`
	World  string `yaml:"world"`  // where it can be seen
	Sample bool   `yaml:"sample"` // one of the few that stand for all in a quick look
	Does   string `yaml:"does"`   // what goes wrong, and when
	Missed string `yaml:"missed"` // why campaigns do not find it; "": nobody said
}

// All returns the list, in its order.
func All() ([]Bug, error) {
	text, err := files.ReadFile("list.yaml")
	var list []Bug
	if err == nil {
		err = yaml.Load(text, &list, yaml.WithKnownFields())
	}
	if err != nil {
		return nil, fmt.Errorf("read the list of bugs: %w", err)
	}
	for i := range list {
		list[i].Effect = cmp.Or(list[i].Effect, Harmful)
		list[i].World = cmp.Or(list[i].World, "sim")
	}
	return list, nil
}

// Find returns the bug of a name.
func Find(name string) (Bug, error) {
	list, err := All()
	if err != nil {
		return Bug{}, err
	}
	var names []string
	for _, b := range list {
		if b.Name == name {
			return b, nil
		}
		names = append(names, b.Name)
	}
	return Bug{}, fmt.Errorf("there is no bug %q to be built in; there are %s", name, strings.Join(names, ", "))
}

// built is the name of the bug that this program has: the linker sets it.
var built string

// Built returns the name of the bug that this program was built with, "" for
// none.
func Built() string { return built }

// Check says whether this program can do what asks for a bug: it needs the very
// one it was built with. Nothing is asked for by "".
func Check(name string) error {
	if name == "" || name == built {
		return nil
	}
	if _, err := Find(name); err != nil {
		return err
	}
	return fmt.Errorf("the bug %s is not in this program: build one that has it with `pestle selftest build %s -o pestle-%s`", name, name, name)
}
