package disk

// Used returns the total size of the files, in bytes.
func (d *Disk) Used() (bytes int64) {
	for _, e := range d.names {
		bytes += e.file.size
	}
	return bytes
}

// SetCapacity limits the total size of the files, in bytes; 0 means unlimited. A system call that
// would exceed the limit fails with ErrNoSpace.
func (d *Disk) SetCapacity(bytes int64) { d.capacity = bytes }

// Free returns the bytes that are left of the capacity. The disk must have one.
func (d *Disk) Free() int64 { return d.capacity - d.Used() }

// IsLimited reports whether the disk has a capacity.
func (d *Disk) IsLimited() bool { return d.capacity != 0 }

// lacksRoom reports whether the capacity keeps a file from growing to a size.
func (d *Disk) lacksRoom(f *file, size int64) bool {
	return d.IsLimited() && size > f.size && d.Used()+size-f.size > d.capacity
}
