package datadir

import (
	"fmt"
	"time"

	"pestle/broker/step"
)

// The messages of a backlog lie next to each other in the journal, so one system call serves many reads.
const (
	maxSpan = 256 << 10 // bytes that one call reads for several effects; they fit a core's cache
	maxGap  = 4 << 10   // bytes between two reads that cost less to read than another call does
)

// Read executes queued reads until stop is closed.
func (d *Disk) Read(stop <-chan struct{}) {
	var batch []step.Effect
	var trim <-chan time.Time // nil while nothing is read ahead
	for {
		if trim == nil && len(d.ahead.blocks) > 0 {
			trim = time.After(blockLife)
		}
		select {
		case <-trim:
			d.retireIdleBlocks()
			trim = nil
			continue
		case <-d.Reads.Wake:
		case <-stop:
			return
		}
		batch = d.Reads.Take(batch)
		d.ExecuteReads(batch)
	}
}

// ExecuteReads executes a batch of reads in order and reports their results.
func (d *Disk) ExecuteReads(batch []step.Effect) {
	for len(batch) > 0 {
		n := countNeighbors(batch)
		d.readNeighbors(batch[:n])
		batch = batch[n:]
	}
}

// countNeighbors returns how many reads at the start of batch one call can serve.
func countNeighbors(batch []step.Effect) int {
	first := &batch[0]
	for i := 1; i < len(batch); i++ {
		previous, next := &batch[i-1], &batch[i]
		gap := next.Offset - (previous.Offset + previous.N)
		isNeighbor := next.File == first.File && gap >= 0 && gap <= maxGap
		isInBlock := (next.Offset+next.N-1)/blockSize == first.Offset/blockSize // see readSpan
		if !isNeighbor || !isInBlock || next.Offset+next.N-first.Offset > maxSpan {
			return i
		}
	}
	return len(batch)
}

// readNeighbors serves reads with one call, if that succeeds.
func (d *Disk) readNeighbors(reads []step.Effect) {
	first, last := &reads[0], &reads[len(reads)-1]
	span, buffer, err := d.readSpan(first.File, first.Offset, last.Offset+last.N-first.Offset)
	if err != nil {
		d.report(d.locateFailure(reads, err)...)
		return
	}
	d.report(splitSpan(reads, span, buffer)...)
}

// locateFailure tries each read of a failed call alone, so that a bad sector costs only the message that
// is on it. If the others succeed, the last read gets the failure: the core must hear of every disk error.
func (d *Disk) locateFailure(reads []step.Effect, failure error) (results []Done) {
	located := false
	for i := range reads {
		read := &reads[i]
		if i == len(reads)-1 && !located {
			return append(results, newDone(step.EvRead, read, nil, failure))
		}
		data, err := d.ReadAt(read.File, read.Offset, read.N)
		located = located || err != nil
		done := newDone(step.EvRead, read, data, err)
		done.Buffer = data
		results = append(results, done)
	}
	return results
}

// splitSpan returns the results of reads, given the bytes from the start of the first to the end of the last.
func splitSpan(reads []step.Effect, span, buffer []byte) []Done {
	results := make([]Done, len(reads))
	for i := range reads {
		start := reads[i].Offset - reads[0].Offset
		end := start + reads[i].N
		results[i] = newDone(step.EvRead, &reads[i], span[start:end:end], nil)
	}
	results[len(results)-1].Buffer = buffer
	return results
}

// ReadAt reads size bytes at offset at of journal file n.
func (d *Disk) ReadAt(n uint64, at, size int64) ([]byte, error) {
	f := d.file(n)
	if f == nil {
		return nil, fmt.Errorf("read journal file %s: it does not exist", FileName(n))
	}
	data := d.readBuffer(size)
	if _, err := f.ReadAt(data, at); err != nil && size > 0 {
		return nil, fmt.Errorf("read %d bytes at offset %d of journal file %s: %w", size, at, FileName(n), err)
	}
	return data, nil
}

// readBuffer returns a buffer of size bytes, which may have been used before.
func (d *Disk) readBuffer(size int64) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.spares.Take(int(size))[:size]
}

// Release hands back a Done.Buffer for reuse.
func (d *Disk) Release(buffer []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.spares.Put(buffer)
}
