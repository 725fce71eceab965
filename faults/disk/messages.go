package disk

import (
	"pestle/internal/filepoint"
	"pestle/internal/ondisk"
	"pestle/internal/ondisk/marks"
)

// This file decides whether a call concerns a file that holds the workload's messages. Files are read
// only while a fault needs the answer.

// fileContent is what is known about the data in a file.
type fileContent struct {
	series string // the file's first name without its numbers, which the segments of a log have in common
	scan   ondisk.Scan
}

// subject reports whether a call concerns a file that holds messages. It needs d.mu.
type subject func() bool

// noFile is the subject of a call on a directory or on the whole disk.
func noFile() bool { return false }

// follow records the name under which a file is opened, unless the file is known.
func (d *Disk) follow(file uint64, name string) {
	if d.contents == nil {
		d.contents = map[uint64]*fileContent{}
	}
	if d.contents[file] == nil {
		d.contents[file] = &fileContent{series: filepoint.Normalise(name)}
	}
}

// existingFile is the subject of a read, a write or a sync. data is what the call writes, or nil.
func (d *Disk) existingFile(file uint64, data []byte) subject {
	return func() bool { return d.contentOf(file) == ondisk.Messages || marks.In(data) }
}

// growingFile is existingFile for a call that needs space. A fresh segment counts too, because the
// next messages wait for it.
func (d *Disk) growingFile(file uint64, data []byte) subject {
	return func() bool {
		if d.existingFile(file, data)() {
			return true
		}
		c := d.contents[file]
		return c != nil && d.contentOf(file) == ondisk.Nothing && d.seriesHoldsMessages(c.series)
	}
}

func (d *Disk) contentOf(file uint64) ondisk.Content {
	if d.contents[file] == nil { // the file has been removed
		return ondisk.Nothing
	}
	return d.contents[file].scan.Update(d.store.link(file))
}

// newFile is the subject of a call that creates a file.
func (d *Disk) newFile(name string) subject {
	return func() bool { return d.seriesHoldsMessages(filepoint.Normalise(name)) }
}

// seriesHoldsMessages reports whether a file of a series holds messages. A blank file of that series is
// then a fresh segment.
func (d *Disk) seriesHoldsMessages(series string) bool {
	for file, c := range d.contents {
		if c.series == series && d.contentOf(file) == ondisk.Messages {
			return true
		}
	}
	return false
}
