//det:ring0

package scenarios

import (
	"fmt"
	"strings"

	"pestle/internal/form"
	"pestle/internal/worlds"
	"pestle/systems/target"
)

// This file handles the mapping form of the scenario key workload.client, which names the
// user's own client program.

// ClientProgram is a program that makes the producers' and consumers' calls to the target.
// docs/guides/extending.md defines what it reads and writes.
type ClientProgram struct {
	Command  []string          `json:"command"`            // The program and its arguments, with placeholders.
	Dir      string            `json:"dir"`                // Absolute path of its working directory. The plan hash ignores it.
	Env      map[string]string `json:"env,omitempty"`      // Variables that are added to its environment.
	Settings map[string]string `json:"settings,omitempty"` // Values that it gets in hello, in addition to the target's settings.
	Image    string            `json:"image,omitempty"`    // The container image in which it runs, or "" for this machine.

	StartWithin int64 `json:"start_within"` // Time that it has to answer hello.
}

const (
	clientKey        = "workload.client"
	clientCommandKey = clientKey + ".command"
	clientImageKey   = clientKey + ".image"

	maxClientValues = 256
	// maxClientStart is less than the time that the harness gives a process to become ready.
	maxClientStart = 100 * second
)

func clientProgramKeys() []form.Key {
	const mapping = "a mapping of names to single values"
	return []form.Key{
		{Path: clientCommandKey, Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords, Required: true, About: "Your client program and its arguments. No shell reads them. The program runs in the directory of the scenario file, or in the current directory if --set gives the command. Pestle replaces {here} with that directory, {role} with producer or consumer, and {release} with the directory of the target's installed release."},
		{Path: clientImageKey, Shape: form.Text, Hi: maxPath, About: "The container image that has your client program, for brokers from target.image or a Compose project. The command replaces the image's entry point, and runs as root in the image's working directory, for which {here} and {release} then stand."},
		{Path: clientKey + ".env", Shape: form.Any, Form: mapping, About: "Variables that are added to the program's environment. The values can have the same placeholders as the command. The program also inherits your environment, or that of its image."},
		{Path: clientKey + ".settings", Shape: form.Any, Form: mapping, About: "Values that the program gets as strings in its hello request, together with target.settings."},
		{Path: clientKey + ".start_within", Shape: form.Duration, Lo: second, Hi: maxClientStart, Default: "1m", About: "The time that the program has to answer hello."},
	}
}

// bindClientProgram returns the client program of a scenario, without its directory, or nil
// if the scenario has none.
func bindClientProgram(v form.Values, root *form.Node) (*ClientProgram, error) {
	if v.Text(clientKey) != target.ByCommand {
		return nil, nil
	}
	r, client := newReader(v), root.At("workload").At("client")
	p := &ClientProgram{
		Command: v.List(clientCommandKey, nil), Image: v.Text(clientImageKey), StartWithin: v.Number(clientKey + ".start_within"),
		Env: r.Mapping(clientKey+".env", client.At("env")), Settings: r.Mapping(clientKey+".settings", client.At("settings")),
	}
	if key, why := p.contradiction(); key != "" {
		r.Fail(form.Join(clientKey, key), "%s", why)
	}
	return p, r.Err
}

// contradiction returns the first invalid key of the program, and a clause that says why.
func (p *ClientProgram) contradiction() (key, why string) {
	switch key, why := form.ProgramContradiction(p.Command, p.Env); {
	case key != "":
		return key, why
	case p.StartWithin < second || p.StartWithin > maxClientStart:
		return "start_within", "must be from 1s to " + form.FormatDuration(maxClientStart)
	case p.Image != "" && !target.ValidImage(p.Image):
		return "image", fmt.Sprintf("is %.100q; write the name of an image, such as my-client:1.0", p.Image)
	case len(p.Settings) > maxClientValues:
		return "settings", fmt.Sprintf("has %d values; at most %d are allowed", len(p.Settings), maxClientValues)
	}
	return "", ""
}

// validateClientProgram checks the client program of a plan.
func (w Workload) validateClientProgram() error {
	if (w.Client == target.ByCommand) != (w.Program != nil) {
		return fmt.Errorf("program must be given if client is %q, and only then", target.ByCommand)
	}
	if w.Program == nil {
		return nil
	}
	if key, why := w.Program.contradiction(); key != "" {
		return fmt.Errorf("program.%s %s", key, why)
	}
	if !strings.HasPrefix(w.Program.Dir, "/") {
		return fmt.Errorf("program.dir is %.200q; it must be an absolute path", w.Program.Dir)
	}
	return nil
}

// withoutClientDir returns the plan without the directories of the user's programs, so that the same
// scenario has the same plan hash in every checkout.
func (p Plan) withoutClientDir() Plan {
	if p.Workload.Program != nil {
		program := *p.Workload.Program
		program.Dir, p.Workload.Program = "", &program
	}
	p.Target.Config = p.Target.Config.Portable()
	p = p.WithService(p.service().WithoutDir())
	if p.Compose != nil {
		project := *p.Compose
		project.Dir, p.Compose = "", &project
	}
	return p
}

// HasClientProgram reports whether the plan's producers and consumers use a program of the
// user's: from workload.client.command, or from the system file.
func (p Plan) HasClientProgram() bool {
	return p.Workload.Program != nil || p.Target.Description != nil
}

// ClientImage returns the image in which the producers and consumers run, or "" if it is not the user's.
func (w Workload) ClientImage() string {
	if w.Program == nil {
		return ""
	}
	return w.Program.Image
}

// clientProgramRunsIn returns an error if a client program cannot run in the given world, beside the target.
// image is "" for a program of this machine.
func clientProgramRunsIn(world string, t Target, image string) error {
	switch {
	case image != "" && !t.InProject():
		return fmt.Errorf("%s needs brokers in containers of their own; set target.image or compose.files, or remove it", clientImageKey)
	case image != "": // the target decides the world
	case t.InProject():
		return fmt.Errorf("the containers do not have your client program; put it into an image, and name that in %s", clientImageKey)
	case worlds.IsSimulated(world):
		return fmt.Errorf("the sim world starts no processes, so it cannot run your client program; use --world process")
	case !worlds.Has(world, worlds.UserPrograms):
		return fmt.Errorf("the containers of --world %s do not have your client program; use --world process", world)
	}
	return nil
}

// beyondClientProgram reports whether a feature is left out because the client protocol has
// no request for it. That happens only if --set gave the program and the file the feature, so
// that a program can be tried on any built-in scenario.
func (s Scenario) beyondClientProgram(path string) bool {
	if s.most.Client != target.ByCommand || !s.fromCommandLine(clientCommandKey) || s.fromCommandLine(path) || !strings.HasPrefix(path, "features.") {
		return false
	}
	r, refused := s.refuses(target.Needs(path)...)
	return refused && r.Key == clientKey && !s.switchedOff(path)
}

// clientOmissions lists the features that are left out because of the client program.
func (s Scenario) clientOmissions() (list []string) {
	if s.most.Client != target.ByCommand {
		return nil
	}
	for _, f := range features() {
		if path := "features." + f.name; s.beyondClientProgram(path) {
			list = append(list, path)
		}
	}
	return list
}

// clientNotes returns a note on the features that are left out because of the client program.
func (s Scenario) clientNotes() []string {
	list := s.clientOmissions()
	if len(list) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("a client program cannot provide these parts of scenario %s, so its plans leave them out: %s", s.Name, strings.Join(list, ", "))}
}
