package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// commandLimit is the timeout for a command that hangs. No command needs more than a few
// seconds of CPU time.
const commandLimit = 5 * time.Minute

// Program is a build of pestle, of a release or of the working tree.
type Program struct {
	Path     string // the executable
	Source   string // the root of the module that it was built from
	Testdata string // this package's testdata directory
}

// Build compiles cmd/pestle of a source tree into dir. The file testdata/probe/probe.go is
// added to the build, so that the program can describe what --help does not show.
func Build(source, testdata, dir string) (Program, error) {
	p := Program{Path: filepath.Join(dir, "pestle"), Source: source, Testdata: testdata}
	files := map[string]string{"cmd/pestle/compat_probe.go": filepath.Join(testdata, "probe", "probe.go")}
	return p, goBuild(source, dir, files, p.Path, "./cmd/pestle")
}

// Extract writes the source tree of a commit into scratch, and returns its root. repository
// is the root of the git checkout.
func Extract(repository, commit, scratch string) (source string, err error) {
	tar := filepath.Join(scratch, "source.tar")
	for _, line := range [][]string{
		{"git", "-C", repository, "archive", "--prefix=source/", "--output", tar, commit},
		{"tar", "-xf", tar, "-C", scratch},
	} {
		if out, err := exec.Command(line[0], line[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("extract %s: %w: %s", commit, err, out)
		}
	}
	return filepath.Join(scratch, "source"), nil
}

// buildBroker returns a binary with the broker of a commit. It keeps the binary in the user's cache
// directory, because a commit never changes. repository is the root of the git checkout.
func buildBroker(repository, commit string) (path string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cache = filepath.Join(cache, "pestle", "releases")
	if path = filepath.Join(cache, "broker-"+commit); exists(path) {
		return path, nil
	}
	if err = os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	scratch, err := os.MkdirTemp(cache, "build-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	source, err := Extract(repository, commit, scratch)
	if err != nil {
		return "", err
	}
	built := filepath.Join(scratch, "broker")
	if err = goBuild(source, scratch, nil, built, "./cmd/pestled"); err != nil {
		return "", err
	}
	return path, os.Rename(built, path)
}

// goBuild builds a main package as the file out. Without debugging data, it links faster.
func goBuild(source, scratch string, files map[string]string, out, main string) error {
	return goWithOverlay(source, scratch, files, nil, "build", "-buildvcs=false", "-ldflags=-w", "-o", out, main)
}

// goWithOverlay runs a go command in source as if some of its files were replaced or added.
// The command inherits GOFLAGS and CGO_ENABLED, and so shares the caller's compiled packages.
func goWithOverlay(source, scratch string, files map[string]string, env []string, verb string, args ...string) error {
	replace := map[string]string{}
	for name, with := range files {
		replace[filepath.Join(source, name)] = with
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	overlay := filepath.Join(scratch, "overlay.json")
	if err = os.WriteFile(overlay, text, 0o644); err != nil {
		return err
	}
	cmd := exec.Command("go", append([]string{verb, "-overlay", overlay}, args...)...)
	cmd.Dir, cmd.Env = source, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s in %s: %w\n%s", verb, source, err, out)
	}
	return nil
}

// Exit codes of a run.
const pass, fail, inconclusive = 0, 1, 3

// Output is the exit code and the output of a command.
type Output struct {
	Code           int // -1 if the command did not start or was killed by a signal
	Stdout, Stderr string
}

// JSON returns the last line of standard output, where --json prints its result.
func (o Output) JSON() []byte {
	text := strings.TrimSuffix(o.Stdout, "\n")
	return []byte(text[strings.LastIndexByte(text, '\n')+1:])
}

// String returns the exit code and the end of the output, for a failure message.
func (o Output) String() string {
	end := func(s string) string { return strings.TrimSpace(s[max(0, len(s)-300):]) }
	return fmt.Sprintf("exit code %d\n%s\n%s", o.Code, end(o.Stdout), end(o.Stderr))
}

// Run runs the program in dir. The arguments are separated by spaces.
func (p Program) Run(dir, arguments string) Output {
	return execute(dir, p.Path, strings.Fields(arguments)...)
}

func execute(dir, program string, arguments ...string) Output {
	ctx, cancel := context.WithTimeout(context.Background(), commandLimit)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, arguments...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		return Output{Code: -1, Stderr: err.Error()}
	}
	return Output{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
