package stack

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"pestle/internal/platform"
	"pestle/scenarios"
)

// This file runs the Compose command.

// commandVariable names the Compose command, if it is not on PATH.
const commandVariable = "PESTLE_COMPOSE"

// ErrNoCompose means that no usable Compose is installed.
var ErrNoCompose = errors.New("this needs Docker Compose 2 or later")

// Command is an installed Compose.
type Command struct {
	Words   []string
	Version string

	warnings *bytes.Buffer // receives the standard error; may be nil
}

// foundCommands holds the answers of FindCommand, by the variables that they depend on.
var foundCommands sync.Map

// FindCommand looks for Compose 2 or later.
func FindCommand(ctx context.Context) (Command, error) {
	key := [...]string{os.Getenv(commandVariable), os.Getenv("PATH"), os.Getenv("DOCKER_CONFIG")}
	if known, found := foundCommands.Load(key); found {
		return known.(Command), nil
	}
	c, err := searchCommand(ctx)
	if err == nil {
		foundCommands.Store(key, c)
	}
	return c, err
}

func searchCommand(ctx context.Context) (Command, error) {
	candidates, found := [][]string{{"docker", "compose"}, {"docker-compose"}}, `neither "docker compose" nor "docker-compose" runs`
	if words := strings.Fields(os.Getenv(commandVariable)); len(words) > 0 {
		candidates, found = [][]string{words}, fmt.Sprintf("%s=%s does not run", commandVariable, os.Getenv(commandVariable))
	}
	for _, words := range candidates {
		c := Command{Words: words}
		out, err := c.run(ctx, "", nil, nil, "version", "--short")
		if c.Version = strings.TrimPrefix(strings.TrimSpace(string(out)), "v"); err == nil && !strings.HasPrefix(c.Version, "1.") {
			return c, nil
		} else if err == nil {
			found = fmt.Sprintf("%q is version %s", strings.Join(words, " "), c.Version)
		}
	}
	if ctx.Err() != nil {
		return Command{}, ctx.Err()
	}
	return Command{}, fmt.Errorf("%w, but %s; install it (https://docs.docker.com/compose/install/), or set %s to its path", ErrNoCompose, found, commandVariable)
}

// run returns the command's standard output. Its error quotes the end of the output.
func (c Command) run(ctx context.Context, dir string, env []string, input []byte, args ...string) ([]byte, error) {
	var stdout bytes.Buffer
	stderr := cmp.Or(c.warnings, new(bytes.Buffer))
	cmd := exec.CommandContext(ctx, c.Words[0], slices.Concat(c.Words[1:], args)...)
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = dir, env, bytes.NewReader(input), &stdout, stderr, time.Second
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setpgid: true}) // docker runs Compose as its child
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	switch err := cmd.Run(); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && stdout.Len()+stderr.Len() > 0:
		return nil, errors.New(lastLines(stdout.String() + stderr.String()))
	default:
		return stdout.Bytes(), err
	}
}

// lastLines returns the end of Compose's output, without its progress and warnings.
func lastLines(output string) string {
	const most = 6
	lines := slices.DeleteFunc(strings.Split(output, "\n"), func(line string) bool {
		words := strings.Fields(line)
		return len(words) == 0 || strings.Contains(line, "level=warning") || slices.Contains([]string{"Container", "Network", "Volume", "Image", "--->"}, words[0])
	})
	return strings.Join(lines[max(0, len(lines)-most):], "\n  ")
}

// Load resolves a project's files with the variables of this process. It needs no engine.
func Load(ctx context.Context, source scenarios.Compose) (*Project, error) {
	var warnings bytes.Buffer
	model, err := config(ctx, source, &warnings, nil)
	if err != nil {
		return nil, err
	}
	p, err := Parse(source, model)
	if err != nil {
		return nil, err
	}
	for _, match := range unsetWarning.FindAllStringSubmatch(warnings.String(), -1) {
		p.Unset = sortedSet(append(p.Unset, match[1]))
	}
	return p, nil
}

var unsetWarning = regexp.MustCompile(`(\w+)\W+variable is not set`)

// config returns the project as JSON. last is the content of a further Compose file, or nil.
func config(ctx context.Context, source scenarios.Compose, warnings *bytes.Buffer, last []byte) ([]byte, error) {
	c, err := FindCommand(ctx)
	if err != nil {
		return nil, err
	}
	c.warnings = warnings
	var args []string
	for _, file := range source.Files {
		if _, err := os.Stat(absolute(source.Dir, file)); err != nil {
			return nil, fmt.Errorf("find the Compose file: %w; correct compose.files or, if the project has moved since the run, compose.dir in plan.json", err)
		}
		args = append(args, "--file="+absolute(source.Dir, file))
	}
	if last != nil {
		args = append(args, "--file=-")
	}
	for _, file := range source.EnvFiles {
		args = append(args, "--env-file="+absolute(source.Dir, file))
	}
	for _, profile := range source.Profiles {
		args = append(args, "--profile="+profile)
	}
	env := append(os.Environ(), "PWD="+source.Dir)
	for name, value := range source.Env {
		env = append(env, name+"="+value)
	}
	out, err := c.run(ctx, source.Dir, env, last, append(args, "config", "--format", "json")...)
	if err != nil {
		return nil, fmt.Errorf("read the Compose project %s: %w; give it the variables and profiles that you start it with, in your environment or in compose.env, compose.env_files and compose.profiles", strings.Join(source.Files, ", "), err)
	}
	return out, nil
}

// Variable returns the value that a variable has in the project's files, which may come from an env
// file.
func (p *Project) Variable(ctx context.Context, name string) (string, bool) {
	if value, set := p.Source.Env[name]; set {
		return value, true
	}
	if value, set := os.LookupEnv(name); set {
		return value, true
	}
	if len(p.Source.Files) == 0 {
		return "", false
	}
	// Compose reads the env files. Its own list of variables is ambiguous if a value has several lines.
	question, _ := json.Marshal(object{"x-pestle": object{"value": "${" + name + "-}", "set": "${" + name + "+set}"}}) // texts cannot fail
	model, err := config(ctx, p.Source, nil, question)
	var answer struct {
		Variable struct{ Value, Set string } `json:"x-pestle"`
	}
	if err != nil || json.Unmarshal(unescaped(model), &answer) != nil { // it is no variable's name
		return "", false
	}
	return answer.Variable.Value, answer.Variable.Set != ""
}

// apply runs a subcommand on a rewritten model, which is passed on standard input. variables lists
// the NAME=VALUE pairs that the model refers to.
func apply(ctx context.Context, name string, model object, variables []string, args ...string) error {
	c, err := FindCommand(ctx)
	if err != nil {
		return err
	}
	input, err := json.Marshal(model)
	if err != nil {
		return err
	}
	// The user's settings, such as COMPOSE_REMOVE_ORPHANS, are meant for the original.
	env := slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return strings.HasPrefix(pair, "COMPOSE_") || strings.HasPrefix(pair, platformVariable+"=")
	})
	_, err = c.run(ctx, "", append(env, variables...), bytes.ReplaceAll(input, []byte("$"), []byte("$$")),
		append([]string{"--ansi=never", "--project-name=" + name, "--env-file=" + os.DevNull, "--file=-"}, args...)...)
	return err
}

func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}
