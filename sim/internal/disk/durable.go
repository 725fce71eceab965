package disk

// Kept is the durable content of one file.
type Kept struct {
	Name    uint64
	Content []byte
}

// Durable returns the data that is sure to survive a power loss: the files with a durable
// directory entry, in ascending order, with their durable bytes. A power loss may also keep
// some pending data. Media damage is not included.
func (d *Disk) Durable() []Kept { return d.DurableInto(new([]byte)) }

// DurableInto is like Durable, but stores the contents in *buffer, which it grows if needed.
// The result is valid until the buffer is used again.
func (d *Disk) DurableInto(buffer *[]byte) []Kept {
	files, total := d.durable.finished(), int64(0)
	for _, e := range files {
		total += e.file.durableSize
	}
	if int64(len(*buffer)) < total {
		*buffer = make([]byte, max(total, 2*int64(len(*buffer))))
	}
	list, free := make([]Kept, len(files)), *buffer
	for i, e := range files {
		size := e.file.durableSize
		list[i], free = Kept{e.name, free[:size:size]}, free[size:]
		e.file.durable.read(0, list[i].Content)
	}
	return list
}

// Wipe removes all files, durable or not, as if the disk had been replaced. Injected faults
// stay active. Wipe panics if a disk operation is in progress; call Crash first.
func (d *Disk) Wipe() {
	if d.inProgress.kind != nothing {
		panic("disk: Wipe called while a change is in progress: call Crash first")
	}
	d.names, d.durable = nil, nil
	d.removePending(func(*operation) bool { return true })
}
