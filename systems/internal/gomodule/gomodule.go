// Package gomodule builds binaries from Go modules for the current user. It writes only to
// the output directory and to Go's caches.
//
//	version, err := gomodule.Newest(ctx, "github.com/nsqio/nsq")
//	err = gomodule.Build(ctx, dir, "github.com/nsqio/nsq", version, "./apps/nsqd", progress)
//	exec.Command(filepath.Join(dir, "nsqd"))
package gomodule

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
)

// Newest returns the version of a module's newest release.
func Newest(ctx context.Context, module string) (string, error) {
	found, err := queryModule(ctx, "list", "-m", "-json", module+"@latest")
	return strings.TrimPrefix(found.Version, "v"), err
}

// Build compiles one of a module's commands into dir, with a newer Go toolchain if the
// release requires one. It builds inside the module's source directory, because "go
// install" rejects modules that have replace directives.
func Build(ctx context.Context, dir, module, version, program string, progress io.Writer) error {
	source, err := queryModule(ctx, "mod", "download", "-json", module+"@v"+version)
	if err != nil {
		return err
	}
	build := command(ctx, "build", "-C", source.Dir, "-o", dir+string(os.PathSeparator), program)
	build.Stdout, build.Stderr = progress, progress
	if err := build.Run(); err != nil {
		return fmt.Errorf("build the release with Go: %w", err)
	}
	return nil
}

// moduleInfo is the go command's JSON description of a module. Error is set if the module
// could not be loaded.
type moduleInfo struct{ Version, Dir, Error string }

func queryModule(ctx context.Context, args ...string) (found moduleInfo, err error) {
	var stderr bytes.Buffer
	cmd := command(ctx, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if unread := json.Unmarshal(out, &found); err == nil {
		err = unread
	}
	if err != nil {
		return found, fmt.Errorf("look up the module with the go command (requires Go): %w: %s%s", err, &stderr, found.Error)
	}
	return found, nil
}

// command runs Go outside any module: the user's current directory may belong to one, whose
// vendor folder, replacements and go.sum have nothing to do with the release.
func command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = string(os.PathSeparator)
	cmd.Env = append(os.Environ(), "GOFLAGS=", "GOWORK=off", "GOTOOLCHAIN=auto")
	return cmd
}
