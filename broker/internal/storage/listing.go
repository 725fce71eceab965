package storage

import (
	"cmp"
	"fmt"
	"iter"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Each journal file starts with an index of the messages in the previous file, called its
// listing. It consists of one RecordListing, followed by two copies of a RecordPages if
// there are any index pages. The RecordListing holds the version, the number of data
// groups, each group's value in Writer.Stamps, the size of the pages in bytes, and the
// directory of the pages (see index.Listing).

// listingQuarters is the maximum size of a journal file's on-disk message index (its
// listing), in quarters of the configured file size. The listing is stored in the next
// file, so without a limit the files could keep growing. A larger listing is omitted: its
// entries stay in memory, and a restart reads the whole journal.
//
// A file with the maximum number of messages can need more than two quarters. It needs more
// than three only if the file is not much larger than a single publish of tiny messages.
const listingQuarters = 3

const diskBlock = 4 << 10 // size in bytes of the unit in which a disk corrupts data

// Key identifies a partition's index by its group and partition IDs.
type Key uint64

// KeyOf returns the Key of a partition in a group.
func KeyOf(group, partition uint32) Key { return Key(group)<<32 | Key(partition) }

// Split is the inverse of KeyOf.
func (k Key) Split() (group, partition uint32) { return uint32(k >> 32), uint32(k) }

// PutListing writes the index of the previous file's messages (its listing) at the start of
// the current file. If two indexes have a message at the same offset, the later one wins.
// Earlier listings are durable by now, so the in-memory index entries that they cover are
// dropped.
func (w *Writer) PutListing(indexes iter.Seq2[Key, *index.Index]) {
	var x index.Listing
	for key, l := range indexes {
		l.Shed(w.Use)
		x.Add(l, uint64(key), w.Current().Seq-1)
	}
	if len(x.Pages) > 0 { // pad, so that the two copies of an index page never share a disk block
		x.Pages = append(x.Pages, make([]byte, min(diskBlock, w.Config.FileSize/32))...)
	}
	if int64(len(x.Directory)+2*len(x.Pages)) > listingQuarters*w.Config.FileSize/4 {
		w.OmittedListing = true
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

// ReadListing decodes the record that indexes the previous journal file's messages. It
// restores w.Stamps, and passes each partition's index to the callback, which may be nil.
func (w *Writer) ReadListing(file uint64, r journal.Record, do func(Key, *index.Index)) error {
	d := state.NewDecoder(r.Payload)
	groups := d.Uint()
	if groups > state.MaxGroups {
		return fmt.Errorf("the message index has %d data groups, but the limit is %d", groups, state.MaxGroups)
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
			d.Fail(fmt.Errorf("the message index refers to unknown data group %d", group))
			return
		}
		do(Key(key), l)
	})
	return cmp.Or(err, d.Err)
}
