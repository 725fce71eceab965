// Package gomodule builds programs from the source of Go modules, for one user: nothing
// is installed but what Go keeps in its caches.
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
	found, err := ask(ctx, "list", "-m", "-json", module+"@latest")
	return strings.TrimPrefix(found.Version, "v"), err
}

// Build puts a program of a module into dir, by a newer Go where the release asks for
// one. It is built in the module's own folder, since "go install" refuses modules that
// replace others.
func Build(ctx context.Context, dir, module, version, program string, progress io.Writer) error {
	source, err := ask(ctx, "mod", "download", "-json", module+"@v"+version)
	if err != nil {
		return err
	}
	build := command(ctx, "build", "-C", source.Dir, "-o", dir+string(os.PathSeparator), program)
	build.Stdout, build.Stderr = progress, progress
	if err := build.Run(); err != nil {
		return fmt.Errorf("build it with Go: %w", err)
	}
	return nil
}

// about is what Go says of a module. Error is its reason not to load it.
type about struct{ Version, Dir, Error string }

func ask(ctx context.Context, args ...string) (found about, err error) {
	var said bytes.Buffer
	cmd := command(ctx, args...)
	cmd.Stderr = &said
	out, err := cmd.Output()
	if unread := json.Unmarshal(out, &found); err == nil {
		err = unread
	}
	if err != nil {
		return found, fmt.Errorf("ask Go for it, which must be installed: %w: %s%s", err, &said, found.Error)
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
