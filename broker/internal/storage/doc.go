// Package storage manages a node's journal files. A Writer groups records into batches,
// tracks when they are durable, preallocates and recycles files, and compacts the journal
// by copying live messages out of the oldest file. The Writer is also the state.Keeper of
// the replicated state, so it knows which messages are live in each file.
//
//	w := storage.New(loop, shared)
//	where, ok := w.Put(record) // if ok, the record is in batch number w.Batch
//	w.Write(now, false, true, fx)
//	w.IsDurable(batch) // true once the batch's sync has completed
//
// Package journal defines the file format. This package does no I/O itself: it emits
// effects, which the driver performs.
//
//det:ring0
package storage
