package disk

// Kept is the durable content of one file.
type Kept struct {
	Name    uint64
	Content []byte
}

// Durable returns the data that is sure to survive a power loss: the files with a durable
// directory entry, in ascending order, with their durable bytes. A power loss may also keep
// some pending data. Media damage is not included.
func (d *Disk) Durable() []Kept {
	list := make([]Kept, len(d.durable.finished()))
	for i, e := range d.durable.finished() {
		list[i] = Kept{e.name, make([]byte, e.file.durableSize)}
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
