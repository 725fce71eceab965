package datadir

import (
	"slices"
	"sync/atomic"
	"time"
)

// Filling the kernel's page cache costs more CPU time than everything else that the broker does for a message
// of a backlog. Once reads are large, the blocks that follow them are therefore read in the background, past
// that cache and into buffers that are used again.
//
// Only complete journal files are read ahead, because they never change. A block is read ahead at most once, and
// only if the kernel lacks it, so further channels with the same backlog share the kernel's cache as usual.
// Whatever is missing or has failed here is read in the ordinary way, which also reports the errors.

const (
	blockSize   = 1 << 20
	blocksAhead = 4        // blocks that are read beyond the one in use
	maxBlocks   = 16       // blocks of the whole node
	largeRead   = 32 << 10 // bytes of a read that starts the read-ahead
	// blockLife is the time after which an unused block is freed, or up to twice that.
	blockLife = 500 * time.Millisecond
)

// uncachedReader is an FS that can read past the kernel's page cache.
type uncachedReader interface {
	// isUncached reports whether the cache lacks most of a range of a file. It reports false after an error.
	isUncached(name string, at, size int64) bool
	// readUncached reads up to the end of p or of the file. Position and length are multiples of blockSize.
	readUncached(name string, p []byte, at int64) (n int, err error)
}

// blockID is the position of a block.
type blockID struct {
	file uint64
	at   int64
}

// block is a part of a journal file that is being read ahead, or has been.
type block struct {
	blockID
	data   []byte        // valid once done is closed; empty after a failure
	done   chan struct{} // closed when the read has ended
	isUsed bool          // a read has used the block
	isIdle bool          // no read has used the block lately
}

func (b *block) isDone() bool {
	select {
	case <-b.done:
		return true
	default:
		return false
	}
}

// blockCache holds a node's blocks. Except for current, it belongs to the goroutine that executes the reads.
type blockCache struct {
	source  uncachedReader // nil if nothing is read ahead
	current atomic.Uint64  // the journal file that was written last; the earlier ones are complete
	blocks  []*block
}

func (r *blockCache) find(id blockID) *block {
	i := slices.IndexFunc(r.blocks, func(b *block) bool { return b.blockID == id })
	if i < 0 {
		return nil
	}
	return r.blocks[i]
}

// from returns the bytes from a position of a file to the end of its block, or nothing if they were not read ahead.
func (r *blockCache) from(file uint64, at int64) []byte {
	offset := at % blockSize
	b := r.find(blockID{file, at - offset})
	if b == nil {
		return nil
	}
	<-b.done
	b.isIdle, b.isUsed = false, true
	return b.data[min(offset, int64(len(b.data))):]
}

// copyTo fills p with the bytes at a position of a file, and reports whether the blocks had all of them.
func (r *blockCache) copyTo(p []byte, file uint64, at int64) bool {
	for len(p) > 0 {
		n := copy(p, r.from(file, at))
		if n == 0 {
			return false
		}
		p, at = p[n:], at+int64(n)
	}
	return true
}

// retireBlocks gives up the selected blocks, unless they are still being read. Their buffers follow the
// results that refer to them, and so come back through Release once those are handled.
func (d *Disk) retireBlocks(selected func(*block) bool) {
	d.ahead.blocks = slices.DeleteFunc(d.ahead.blocks, func(b *block) bool {
		isRetired := selected(b) && b.isDone()
		if isRetired {
			d.report(Done{Buffer: b.data})
		}
		return isRetired
	})
}

// retireIdleBlocks gives up the blocks that were not used since the previous call.
func (d *Disk) retireIdleBlocks() {
	d.retireBlocks(func(b *block) bool { return b.isIdle })
	for _, b := range d.ahead.blocks {
		b.isIdle = true
	}
}

// startBlock begins to read a block. A buffer of that size starts at a page, as the read requires.
func (d *Disk) startBlock(id blockID) {
	b := &block{blockID: id, data: d.readBuffer(blockSize), done: make(chan struct{})}
	d.ahead.blocks = append(d.ahead.blocks, b)
	go func() {
		defer close(b.done)
		n, err := d.ahead.source.readUncached(FileName(id.file), b.data, id.at)
		if err != nil {
			n = 0
		}
		b.data = b.data[:n]
	}()
}

// readSpan is like ReadAt, but uses the blocks that were read ahead, and starts the next ones. It also returns
// the buffer to release, which is nil if the bytes lie in a block.
func (d *Disk) readSpan(file uint64, at, size int64) (data, buffer []byte, err error) {
	r, here := &d.ahead, blockID{file, at - at%blockSize}
	isStarted := r.find(here) != nil
	if isStarted || r.source != nil && size >= largeRead {
		d.retireBlocks(func(b *block) bool { return b.isJustBefore(here) })
		d.readAheadOf(blockID{file, at + size - (at+size)%blockSize})
	}
	if rest := r.from(file, at); isStarted && int64(len(rest)) >= size {
		return rest[:size], nil, nil
	}
	if isStarted {
		data = d.readBuffer(size)
		if r.copyTo(data, file, at) {
			return data, data, nil
		}
		d.Release(data)
	}
	data, err = d.ReadAt(file, at, size)
	return data, data, err
}

// isJustBefore reports whether the reader of another block has left this one behind. The block in between
// stays, because the reads of several consumers are not quite in order.
func (b *block) isJustBefore(other blockID) bool {
	isInSameFile := b.file == other.file && b.at < other.at-blockSize
	isInFileBefore := b.file+1 == other.file && other.at >= blockSize
	return b.isUsed && (isInSameFile || isInFileBefore)
}

// readAheadOf starts to read the blocks after the given one, as far as the budget allows.
func (d *Disk) readAheadOf(id blockID) {
	r, left := &d.ahead, blocksAhead
	for id.at += blockSize; left > 0 && len(r.blocks) < maxBlocks && id.file < r.current.Load(); {
		f := d.file(id.file)
		if f == nil {
			return
		}
		size := f.completeSize()
		if size == 0 {
			return
		}
		if id.at >= size {
			id = blockID{file: id.file + 1}
			continue
		}
		if id.at >= f.readAheadTo {
			f.readAheadTo = id.at + blockSize
			if r.source.isUncached(f.name, id.at, min(blockSize, size-id.at)) {
				d.startBlock(id)
			}
		}
		id.at += blockSize
		left--
	}
}

// completeSize returns the size of a file that is written no more, or 0 after an error.
func (j *journalFile) completeSize() int64 {
	if j.size == 0 {
		j.size, _ = j.Size() // the ordinary reads report a failing disk
	}
	return j.size
}
