package storage

import (
	"cmp"
	"fmt"
	"iter"

	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// A journal file begins with a listing of the messages in the one before it: a
// RecordListing, and behind it twice a RecordPages unless that would be empty. The first has
// the version · the number of data groups, and of each Stamps · the bytes of the pages ·
// the directory, see index.Listing.

// listingQuarters bounds a listing, in quarters of a file's usual size: else each file could
// be larger than the one before. Without it messages keep their slots, and a start reads the
// whole journal. That of mostMessages can take more than two; it takes a file that is not
// much larger than a publish of tiny messages to need more than three.
const listingQuarters = 3

const diskBlock = 4 << 10 // bytes that a disk spoils at once

// Key names the index of a partition.
type Key uint64

// KeyOf returns that of a partition in a group.
func KeyOf(group, partition uint32) Key { return Key(group)<<32 | Key(partition) }

// Split is the inverse of KeyOf.
func (k Key) Split() (group, partition uint32) { return uint32(k >> 32), uint32(k) }

// PutListing puts the listing into the head of a file. Of two messages at one offset the one
// counts that comes later. The listings before are durable, and their slots leave memory.
func (w *Writer) PutListing(indexes iter.Seq2[Key, *index.Index]) {
	var x index.Listing
	for key, l := range indexes {
		l.Shed(w.Use)
		x.Add(l, uint64(key), w.Current().Seq-1)
	}
	if len(x.Pages) > 0 { // no block of the disk is to have both copies of one
		x.Pages = append(x.Pages, make([]byte, min(diskBlock, w.Config.FileSize/32))...)
	}
	if int64(len(x.Directory)+2*len(x.Pages)) > listingQuarters*w.Config.FileSize/4 {
		return
	}
	payload := codec.AppendUint([]byte{state.Version}, uint64(len(w.Groups)))
	for i := range w.Groups {
		payload = codec.AppendInt(payload, w.Stamps[i+1])
	}
	payload = append(codec.AppendUint(payload, uint64(len(x.Pages))), x.Directory...)
	w.PutHead(journal.Record{Kind: state.RecordListing, Payload: payload})
	if pages := (journal.Record{Kind: state.RecordPages, Payload: x.Pages}); len(x.Pages) > 0 {
		x.Placed([2]journal.Position{w.PutHead(pages), w.PutHead(pages)})
	}
}

// ReadListing takes the Stamps of a RecordListing in a file, and calls do, unless it is nil,
// for each index in it.
func (w *Writer) ReadListing(file uint64, r journal.Record, do func(Key, *index.Index)) error {
	d := state.NewDecoder(r.Payload)
	groups := d.Uint()
	if groups > state.MaxGroups {
		return fmt.Errorf("it is about %d data groups, which is more than %d", groups, state.MaxGroups)
	}
	for i := range groups {
		w.Stamps[i+1] = d.Int()
	}
	pages := d.Uint32()
	if d.Err != nil || do == nil {
		return d.Err
	}
	first := journal.Position{File: file, Offset: r.At + journal.RecordSize(len(r.Payload))}
	second := journal.Position{File: file, Offset: first.Offset + journal.RecordSize(int(pages))}
	err := index.ReadDirectory(d.In, [2]journal.Position{first, second}, uint64(pages), func(key uint64, l *index.Index) {
		if group, _ := Key(key).Split(); group == 0 || uint64(group) > groups {
			d.Fail(fmt.Errorf("there is no data group %d", group))
			return
		}
		do(Key(key), l)
	})
	return cmp.Or(err, d.Err)
}
