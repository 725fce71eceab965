package loopdisk

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestALinkNeedsNoNodeInAnothersDevUnlessItsFileSystemForbidsDevices(t *testing.T) {
	if !Available() {
		t.Skip("this needs root and loop devices")
	}
	dir := t.TempDir()
	device, err := NewPlaceholder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	for flags, want := range map[uintptr]os.FileMode{0: os.ModeDevice, unix.MS_NODEV: os.ModeSymlink} {
		if err := unix.Mount("tmpfs", dir, "tmpfs", flags, ""); err != nil {
			t.Fatal(err)
		}
		link := filepath.Join(dir, "link")
		err := Link(device.Name(), link)
		info, missing := os.Lstat(link)
		if err != nil || missing != nil || info.Mode().Type() != want {
			t.Errorf("with the mount flags %d, the link is %v: %v, %v", flags, info, err, missing)
		}
		if err := unix.Unmount(dir, 0); err != nil {
			t.Fatal(err)
		}
	}
}
