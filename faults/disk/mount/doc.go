// Package mount is a directory whose disk fails, for programs that know nothing of
// it: a file system through FUSE over the real one, under the faults of package disk.
//
// It owns the mount and what the kernel remembers of the files. Which operation goes
// wrong, and how, is decided by the disk.
//
//	d := disk.NewLoose()
//	m, err := mount.Over(dir, d) // whoever opens something below dir now has that disk
//	err = m.Impose(faults.Fault{Ref: 3, Kind: faults.DiskSlow, Factor: 100}, seed)
//	bites, err := d.Lift(3)
//	err = m.Close()
package mount
