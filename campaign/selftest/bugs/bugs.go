// Package bugs lists the bugs that can be planted in the broker to test whether the harness
// finds them. list.yaml describes each bug, and a patch file of the same name is applied at
// build time. The broker's source contains no trace of them.
//
//	bug, err := bugs.Find("ack-before-fsync")
//	…
//	err = bug.Build(ctx, source, "pestle-ack-before-fsync")
//
// # Adding a bug
//
// Add an entry to campaign/selftest/bugs/list.yaml that says what goes wrong and who is affected.
// Then add a patch of the same name that changes a few lines at most; git diff broker produces the
// right format. pestle selftest --only NAME searches for the bug.
//
// A patch is located by its code, not by comments or line numbers. If a patch no longer applies
// after you change the broker, make the same mistake in the new code and keep the description.
package bugs

import (
	"cmp"
	"embed"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"pestle/internal/buildinfo"
)

//go:embed list.yaml *.patch
var files embed.FS

// Effect classifies how a planted change affects the broker's users.
type Effect string

// Values of Effect.
const (
	Harmful      Effect = "harmful"
	Harmless     Effect = "harmless"     // any reported violation is a false positive
	Unrepeatable Effect = "unrepeatable" // visible only as nondeterminism when a run is repeated
)

// Bug is one change that can be planted in the broker.
type Bug struct {
	Name   string `yaml:"name"`
	Class  string `yaml:"class"` // durability, replication, delivery, protocol, clock, liveness, memory; determinism
	Effect Effect `yaml:"effect"`
	World  string `yaml:"world"`  // where the bug can be detected, such as sim or process
	Sample bool   `yaml:"sample"` // part of the representative subset for selftest --quick
	Does   string `yaml:"does"`   // what goes wrong, and when
	Missed string `yaml:"missed"` // why the selftest fails to find the bug; "" if no reason is recorded
}

// All returns the bugs in the order of list.yaml.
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

// Find returns the bug with the given name.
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
	return Bug{}, fmt.Errorf("unknown planted bug %q; the bugs are %s", name, strings.Join(names, ", "))
}

// Built returns the name of the bug planted in this binary, or "" if there is none.
func Built() string { return buildinfo.This().Bug }

// Check returns an error unless name is "" or the bug planted in this binary.
func Check(name string) error {
	missing := buildinfo.RequireBug(name)
	if missing == nil {
		return nil
	}
	if _, err := Find(name); err != nil {
		return err
	}
	return missing
}
