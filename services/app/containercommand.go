package app

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/procfs"

	"pestle/faults/proctree"
	"pestle/internal/form"
	"pestle/internal/setup"
	"pestle/services"
)

// This file refuses an application whose command only controls a container. Its faults would hit
// that command, while the service in the container kept running and passed.

var (
	engineClients = strings.Fields("docker docker-compose podman podman-compose podman-remote nerdctl finch kubectl")
	wrappers      = strings.Fields("sh bash dash zsh ash sudo env make just timeout sleep tail tee cat nohup setsid")

	startsContainer = regexp.MustCompile(`(?m)^[^#\n]*\b(` + strings.Join(engineClients, "|") + `)\s(.*\s)?(up|run|start|exec|attach|logs|wait)\b`)
)

func containerCommandError(command []string) error {
	return setup.Error(setup.Application,
		fmt.Errorf("%.200q only controls a container, so faults would hit that command and not your service", strings.Join(command, " ")),
		"Test the container itself: run pestle init --compose FILE, and name the service in application.service.")
}

// checkNoContainerCommand refuses the commands that plainly start a container.
func checkNoContainerCommand(a *services.Application) error {
	for _, s := range a.Services() {
		if len(s.Command) > 0 && slices.Contains(engineClients, filepath.Base(s.Command[0])) && startsContainer.MatchString(strings.Join(s.Command, " ")) {
			return containerCommandError(s.Command)
		}
	}
	return nil
}

// CheckNoContainerScript looks at the working instances, and refuses a script that starts a
// container. a may be nil.
func (a *App) CheckNoContainerScript() error {
	if a == nil {
		return nil
	}
	for _, p := range a.Plan.Instances() {
		var running [][]string
		for _, pid := range proctree.Of(a.Host.Pid(a.background, p.Name)) {
			if process, err := procfs.NewProc(pid); err == nil {
				if words, _ := process.CmdLine(); len(words) > 0 && words[0] != a.Site.Program { // which is the tracer
					running = append(running, words)
				}
			}
		}
		s := a.scope(p)
		if onlyControlsContainer(s.command(s.service.Command).Args, a.spec.Dir, running) {
			return containerCommandError(s.service.Command)
		}
	}
	return nil
}

// onlyControlsContainer reports whether a command or its script starts a container, and none of its
// running processes could do any work.
func onlyControlsContainer(command []string, dir string, running [][]string) bool {
	const longestScript = 64 << 10
	text := strings.Join(command, " ")
	for _, words := range running {
		program := filepath.Base(words[0])
		if strings.HasPrefix(program, "python") && len(words) > 1 { // Compose 1 is a script
			program = filepath.Base(words[1])
		}
		if !slices.Contains(engineClients, program) && !slices.Contains(wrappers, program) {
			return false
		}
		text += "\n" + strings.Join(words, " ")
	}
	for _, word := range command {
		if !filepath.IsAbs(word) {
			word = filepath.Join(dir, word)
		}
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() {
			script, _ := form.ReadBounded(word, longestScript) // a larger file is no script
			text += "\n" + string(script)
		}
	}
	return len(running) > 0 && startsContainer.MatchString(text)
}
