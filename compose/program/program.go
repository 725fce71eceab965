// Package program finds the binary that runs in the Docker world's containers. It must be a
// Linux build of Pestle for the engine's architecture.
//
// The running binary is used if it qualifies. Otherwise the pestle-chaos binary installed
// with it is used. Failing that, a binary is built from the module's source, if available;
// the Go build cache makes this quick when nothing has changed.
//
//	path, err := program.Find(ctx, program.Wanted{Arch: "amd64", Progress: print})
package program

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

const (
	module = "pestle"
	main   = module + "/cmd/pestle" // import path of the binary's main package
)

// Wanted holds the parameters of Find.
type Wanted struct {
	Arch     string       // GOARCH of the engine
	Progress func(string) // receives one line before a slow build; may be nil
}

// Find returns the path of a binary for the containers, building it if necessary. Its error
// tells the user how to get one.
func Find(ctx context.Context, w Wanted) (string, error) {
	own, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the path of the running binary: %w", err)
	}
	if runsAsItIs(w.Arch) {
		return own, nil
	}
	path, unusable := companion(ctx, own, w.Arch)
	if unusable == nil {
		return path, nil
	}
	source, err := Source()
	if err == nil {
		return build(ctx, source, w)
	}
	if !errors.Is(unusable, errNoCompanion) {
		return "", fmt.Errorf("find the binary for the containers: %w", unusable)
	}
	return "", fmt.Errorf("this binary cannot run in the containers (%w), and a suitable one cannot be built here: %w; put %s from a release archive next to this binary, or build it in the source tree with `%s`",
		Unfit(own, w.Arch), err, companionName, strings.Join(append([]string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + w.Arch, "go"}, arguments(filepath.Join(filepath.Dir(own), companionName), tags())...), " "))
}

// runsAsItIs reports whether the running binary is Pestle for the engine's platform. It may
// be linked dynamically.
func runsAsItIs(arch string) bool {
	info, ok := debug.ReadBuildInfo()
	return ok && info.Path == main && runtime.GOOS == "linux" && runtime.GOARCH == arch
}

// Unfit returns an error explaining why the binary at path cannot run in the containers on
// architecture arch, or nil if it can.
func Unfit(path, arch string) error {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	settings := settingsOf(info)
	switch {
	case info.Path != main:
		return fmt.Errorf("%s is not a Pestle binary: its main package is %s", path, info.Path)
	case settings["GOOS"] != "linux":
		return fmt.Errorf("%s is built for %s, not for Linux", path, settings["GOOS"])
	case settings["GOARCH"] != arch:
		return fmt.Errorf("%s is built for %s, but the Docker engine runs on %s", path, settings["GOARCH"], arch)
	}
	return requireStatic(path)
}

// requireStatic returns an error if the binary at path is dynamically linked.
func requireStatic(path string) error {
	file, err := elf.Open(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	defer func() { _ = file.Close() }() // the file is read-only, so Close cannot lose data
	for _, segment := range file.Progs {
		if segment.Type == elf.PT_INTERP {
			return fmt.Errorf("%s is not static: it was built with CGO_ENABLED=1", path)
		}
	}
	return nil
}

func settingsOf(info *debug.BuildInfo) map[string]string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	return settings
}

// tags returns the running binary's build tags, separated by commas.
func tags() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return settingsOf(info)["-tags"]
}

var errNoSource = errors.New("neither the working directory nor this binary is inside the source tree of the Go module " + module)

// Source returns the root of the module's source tree.
func Source() (string, error) {
	var starts []string
	if dir, err := os.Getwd(); err == nil {
		starts = append(starts, dir)
	}
	if own, err := os.Executable(); err == nil {
		starts = append(starts, filepath.Dir(own))
	}
	for _, dir := range starts {
		for ; ; dir = filepath.Dir(dir) {
			if isRoot(dir) {
				return dir, nil
			}
			if dir == filepath.Dir(dir) {
				break
			}
		}
	}
	return "", errNoSource
}

// isRoot reports whether dir holds the go.mod of this module.
func isRoot(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return false
	}
	first, _, _ := bytes.Cut(text, []byte("\n"))
	return strings.TrimSpace(string(first)) == "module "+module
}

// arguments returns the arguments of the go command that builds the binary at out.
func arguments(out string, tags string) []string {
	return []string{"build", "-tags=" + tags, "-trimpath", "-ldflags=-s", "-buildvcs=false", "-o", out, "./cmd/pestle"}
}

// build builds the binary from source into the user's cache directory, where later calls
// reuse it if it is up to date.
func build(ctx context.Context, source string, w Wanted) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find a cache directory for the containers' binary: %w", err)
	}
	tags := tags()
	id := sha256.Sum256([]byte(strings.Join([]string{source, w.Arch, tags}, "\x00")))
	out := filepath.Join(cache, module, fmt.Sprintf("pestle-linux-%s-%x", w.Arch, id[:6]))
	if w.Progress != nil {
		w.Progress("building the binary for the containers from " + source)
	}
	cmd := exec.CommandContext(ctx, "go", arguments(out, tags)...)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+w.Arch, "GOFLAGS=")
	output, err := cmd.CombinedOutput()
	if err != nil && ctx.Err() != nil {
		return "", fmt.Errorf("build the binary for the containers: %w", ctx.Err())
	}
	if err != nil {
		return "", fmt.Errorf("build the binary for the containers: (cd %s && CGO_ENABLED=0 GOOS=linux GOARCH=%s go %s): %w\n%.2000s",
			source, w.Arch, strings.Join(cmd.Args[1:], " "), err, output)
	}
	return out, Unfit(out, w.Arch)
}
