// Package testfile writes a plan as a short scenario file.
//
// A scenario cannot say everything that a plan does, such as the seeds of the clients. The plan of the
// file therefore only resembles the given one, and the caller must run it to learn whether it fails.
package testfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/scenarios"
)

// seed is the default of pestle run.
const seed = 1

// File is a scenario file that has not been saved yet.
type File struct {
	Plan scenarios.Plan // the plan that pestle run draws from the file

	path, world string
	root        *node
	hasPaths    bool // it names files of this machine
}

// New returns a scenario that resembles a plan. path is the absolute path that the file is to have.
func New(p scenarios.Plan, world, path string) (*File, error) {
	if p.Demands().IsUsers {
		return nil, errors.New("the run tests an application")
	}
	target, err := targetOf(p.Target)
	if err != nil {
		return nil, err
	}
	f := &File{path: path, world: world, hasPaths: namesLocalFiles(p)}
	lines, chaos := faultsOf(p)
	f.root = mapping("",
		text("name", nameOf(p)).always(),
		words("worlds", []string{world}).always(),
		target,
		composeOf(p),
		withoutRefusedKeys(workloadOf(p.Workload), "workload", p),
		featuresOf(p),
		phasesOf(p.Phases, chaos),
		episodesOf(p),
		lines,
		words("properties", p.Properties).always(),
	)
	f.Plan, err = f.expand()
	return f, err
}

func nameOf(p scenarios.Plan) string {
	const suffix = "-regression"
	name := strings.TrimSuffix(p.Scenario, suffix)
	return name[:min(len(name), form.MaxName-len(suffix))] + suffix
}

func (f *File) expand() (scenarios.Plan, error) {
	s, err := scenarios.Parse(f.path, []byte(f.root.lines("")), nil)
	if err != nil {
		return scenarios.Plan{}, err
	}
	p, err := scenarios.Expand(s.In(f.world), seed)
	if err != nil {
		return p, err
	}
	return p, errors.Join(p.Validate(), p.RunsIn(f.world))
}

// Text returns the file without the keys that only repeat a default. It begins with the comments.
func (f *File) Text(comments ...string) []byte {
	want := f.Plan.Canonical()
	f.root.prune(func() bool {
		p, err := f.expand()
		return err == nil && bytes.Equal(p.Canonical(), want)
	})
	if f.hasPaths {
		comments = append(comments, "The paths are absolute. Before you commit this file, make them relative to it.")
	}
	var b bytes.Buffer
	for _, comment := range comments {
		fmt.Fprintf(&b, "# %s\n", strings.Join(strings.Fields(comment), " "))
	}
	b.WriteString(f.root.lines(""))
	return b.Bytes()
}

func featuresOf(p scenarios.Plan) *node {
	var features []*node
	for _, name := range p.Features {
		features = append(features, literal(name, "100%"))
	}
	return mapping("features", features...)
}

func phasesOf(ph scenarios.Phases, chaos int64) *node {
	var quiet *node
	for _, window := range ph.Quiet { // the scenario gets one window of that length, after its faults
		length := max(window.To-window.From, ph.Recovery+faults.Settle) // the window after episodes may be shorter than a scenario can state
		quiet = mapping("quiet", duration("every", chaos+2*length), duration("for", length))
	}
	return mapping("phases",
		mapping("warm_up", number("acks", ph.WarmUpAcks), duration("within", ph.WarmUpWithin)),
		duration("chaos", chaos),
		quiet,
		duration("recovery", ph.Recovery).always(),
		duration("drain", ph.DrainWithin).always(),
		on("read_replicas", ph.ReadReplicas),
	)
}
