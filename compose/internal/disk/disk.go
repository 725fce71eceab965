// Package disk provides disks that can lose power. Each is an ext4 image on a loop device, which a
// volume of the engine names. The functions run in a container with CAP_SYS_ADMIN, which holds the
// devices until it is removed.
//
// A power loss must drop two caches. The first is the page cache of the disk's file system. The
// second is the disk's write cache, which holds direct writes until the next flush. The image is
// therefore a file in a second ext4 file system, whose page cache plays that part.
package disk

import "path/filepath"

//go:generate ./make-empty

// Dir is where the container keeps the images. It must be a volume.
const Dir = "/disks"

// Link returns a symbolic link to a disk's current device, given a path of the volume at Dir.
func Link(dir, name string) string { return filepath.Join(dir, name+".device") }
