// Package index finds the messages of a partition in the journal, with memory that
// does not grow with a backlog.
//
// A recent message has a slot in memory: where its body is, how long, and since when.
// When a journal file is full, the slots of its messages are written to the next one, as
// pages. From then on a segment stands for up to 4,096 messages in a row, and their page
// is read when one of them is wanted. Messages that were published with a delay keep
// their slots, and so do a few that have no neighbours.
//
//	l.Put(m)
//	listing.Add(&l, key, file) // file is full: write listing.Directory and listing.Pages
//	listing.Placed(at)         // the messages are in segments …
//	l.Shed(usage)              // … and, once the pages are durable, nowhere else
//	m, stored := l.At(offset)  // if m.Unread is set: read that page, cache.Load it, ask again
//
//det:ring0
package index
