// Package mount injects disk faults into unmodified programs. It mounts a FUSE file system
// over a real directory and routes file operations through package disk.
//
// This package manages the mount and the kernel's cache of the files. Package disk decides
// which operations fail, and how.
//
//	d := disk.NewLoose()
//	m, err := mount.Over(dir, d) // files opened under dir now go through d
//	err = m.Impose(faults.Fault{Ref: 3, Kind: faults.DiskSlow, Factor: 100}, seed)
//	bites, err := d.Lift(3)
//	err = m.Close()
package mount

// DeviceType is the type with which another process mounts the file system of OverDevice.
const DeviceType = "fuseblk"
