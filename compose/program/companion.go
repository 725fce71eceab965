package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// companionName is the build with the tag chaos that Linux releases ship beside
// the ordinary one, whose broker has no way to inject faults.
const companionName = "pestle-chaos"

var errNoCompanion = errors.New("no " + companionName + " is installed with this program")

// companion returns the chaos build that was installed with the program at own:
// beside it (an archive), or in ../libexec/pestle (the Debian package).
func companion(ctx context.Context, own, arch string) (string, error) {
	dir := filepath.Dir(own)
	for _, path := range []string{filepath.Join(dir, companionName), filepath.Join(dir, "..", "libexec", module, companionName)} {
		if _, err := os.Stat(path); err != nil {
			continue
		}
		if err := Unfit(path, arch); err != nil {
			return "", err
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
			return "", fmt.Errorf("%s is %s, but this is %s; install both from the same release", path, versions[1], versions[0])
		}
		return path, nil
	}
	return "", errNoCompanion
}
