// Package loopdisk provides real disks that can lose power, for the process world, the docker world and
// Compose projects. Each is an ext4 image on a loop device. The package has Pestle's only call that shuts
// a file system down, and makes it only on the loop device of an image that it has created.
//
// A power loss must drop two caches. The first is the page cache of the disk's file system. The second is
// the disk's write cache, which holds direct writes until the next flush. The image is therefore a file in
// a second ext4 file system, whose page cache plays that part.
//
//	d, err := loopdisk.New(dir)
//	defer d.Close()
//	err = d.Load(data)  // the broker's first files
//	err = d.Mount(data) // or let an engine mount d.Device()
//	...
//	err = d.CutPower() // afterwards, mount the disk again
//
// It needs Linux 5.8 and CAP_SYS_ADMIN.
package loopdisk

//go:generate ./make-empty
