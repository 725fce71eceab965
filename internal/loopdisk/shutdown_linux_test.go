package loopdisk

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// No test of the check may call shutDown: if the check were broken, it would stop the machine's own file system.

// tryShutDown reports whether the ioctl would have been made on path.
func tryShutDown(t *testing.T, path, image string) (called bool, err error) {
	file := open(t, path)
	err = shutDownWith(file, open(t, image), func(fd int) error {
		called = fd == int(file.Fd())
		return nil
	})
	return called, err
}

func open(t *testing.T, path string) *os.File {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return file
}

func newImage(t *testing.T) string {
	image := filepath.Join(t.TempDir(), "image")
	if err := errors.Join(os.WriteFile(image, nil, 0o600), os.Truncate(image, 4<<20)); err != nil {
		t.Fatal(err)
	}
	return image
}

// mountImage formats an image and returns the directory at which it is mounted.
func mountImage(t *testing.T, image string) string {
	dir := t.TempDir()
	for _, command := range [][]string{{"mkfs.ext4", "-q", "-F", image}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Skipf("needs root and loop devices: %q: %v: %s", command, err, out)
		}
	}
	t.Cleanup(func() {
		if out, err := exec.Command("umount", "--lazy", dir).CombinedOutput(); err != nil {
			t.Errorf("umount: %v: %s", err, out)
		}
	})
	return dir
}

func wantRefusal(t *testing.T, path, image string) {
	t.Helper()
	called, err := tryShutDown(t, path, image)
	if called {
		t.Errorf("the file system at %s would have been shut down", path)
	}
	if !errors.Is(err, errForeignDisk) {
		t.Errorf("got the error %v, want %v", err, errForeignDisk)
	}
}

func TestAPlainDirectoryIsRefused(t *testing.T) {
	wantRefusal(t, t.TempDir(), newImage(t))
}

func TestTheFileSystemThatHoldsTheImageIsRefused(t *testing.T) {
	image := newImage(t)
	wantRefusal(t, image, image)
}

func TestTheLoopDeviceOfAnotherImageIsRefused(t *testing.T) {
	wantRefusal(t, mountImage(t, newImage(t)), newImage(t))
}

func TestTheLoopDeviceOfTheImageIsShutDown(t *testing.T) {
	image := newImage(t)
	called, err := tryShutDown(t, mountImage(t, image), image)
	if err != nil {
		t.Fatal(err)
	}
	if !called {
		t.Error("the file system was not shut down")
	}
}
