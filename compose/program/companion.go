package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// companionName is the name of the Linux binary for the containers. A release
// ships it beside the ordinary binary, which may be built for another system than the engine.
const companionName = "pestle-chaos"

var errNoCompanion = errors.New("no " + companionName + " binary is installed next to this binary")

// companion returns the path of the pestle-chaos binary that was installed together with
// the given binary. It is in the same directory (release archive) or in ../libexec/pestle
// (Debian package).
func companion(ctx context.Context, own, arch string) (string, error) {
	dir := filepath.Dir(own)
	for _, path := range []string{filepath.Join(dir, companionName), filepath.Join(dir, "..", "libexec", module, companionName)} {
		if _, err := os.Stat(path); err != nil {
			continue
		}
		if err := Unfit(path, arch); err != nil {
			return "", err
		}
		if runtime.GOOS != "linux" || runtime.GOARCH != arch { // the harness compares the versions in its container
			return path, nil
		}
		var versions [2][]byte
		for i, program := range []string{own, path} {
			out, err := exec.CommandContext(ctx, program, "version").Output()
			if err != nil {
				return "", fmt.Errorf("%s version: %w", program, err)
			}
			versions[i] = bytes.TrimSpace(out)
		}
		if !bytes.Equal(versions[0], versions[1]) {
			return "", fmt.Errorf("%s has the version %s, but this binary has %s; install both from the same release", path, versions[1], versions[0])
		}
		return path, nil
	}
	return "", errNoCompanion
}
