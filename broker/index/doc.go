// Package index locates a partition's messages in the journal, using memory that does not
// grow with the backlog.
//
// A recent message has a slot in memory, which holds the position and size of its body and
// its timestamp. When a journal file is full, the slots of its messages are written to the
// next file as pages. From then on, one in-memory segment represents up to 4,096
// consecutive messages, and their page is read on demand. Messages that were published with
// a delay keep their slots, and so do runs too short for a segment.
//
//	l.Put(m)
//	listing.Add(&l, key, file) // file is full: write listing.Directory and listing.Pages
//	listing.Placed(at)         // adds the segments to the index
//	l.Shed(usage)              // drops the slots, once the pages are durable
//	m, stored := l.At(offset)  // if m.Unread is set: read that page, cache.Load it, call At again
//
//det:ring0
package index
