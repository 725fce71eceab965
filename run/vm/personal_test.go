package vm

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
)

func TestPrivateFilesOfAnImageAreNamed(t *testing.T) {
	dir := t.TempDir()
	read := hostfs.Entry{Hash: "0"}
	image := Image{Files: map[string]hostfs.Entry{"/bin/sh": read, message.PlanFile: read, dir + "/gone": read, dir + "/.unread": {}}}
	for name, mode := range map[string]os.FileMode{"hook.sh": 0o644, "login": 0o600, ".netrc": 0o644} {
		path := filepath.Join(dir, name)
		if os.WriteFile(path, nil, mode) != nil || os.Chmod(path, mode) != nil {
			t.Fatal("cannot write", path)
		}
		image.Files[path] = read
	}
	personal, private := image.PersonalFiles()
	if len(personal) != 4 || !slices.Equal(private, []string{dir + "/.netrc", dir + "/gone", dir + "/login"}) {
		t.Errorf("personal %q, private %q", personal, private)
	}
}
