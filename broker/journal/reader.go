package journal

import "fmt"

// Reader reads a journal's files in order and decides whether a node can safely start from
// them. The zero value is ready to use.
type Reader struct {
	// Old makes the Reader accept files of OldVersion instead of Version.
	Old bool
	// Origin is the number before that of a journal's first file. It is 0 outside simulation.
	Origin uint64

	first, last uint64 // sequence numbers of the first and last file fed, or 0
	filled      uint64 // sequence number of the last file that has a batch, or 0
	end         int64  // offset at which the valid batches end in the last file that has any
	torn        int64  // offset at which the torn tail ends in the last file that has a batch
	salt        uint64 // salt of the last file that has a batch
	spare       int64  // size of the file after the last used one if it has only a header, otherwise 0
	data        []byte // contents of the last file that has a batch
	synced      Position
	log, wall   int64
}

// Tail describes the end of a recovered journal, and the repairs needed before appending to
// it.
type Tail struct {
	End      Position // position for the next batch, or zero if the journal has no batch
	Size     int64    // size in bytes of the file that contains End
	Salt     uint64   // salt of the file that contains End
	LogTime  int64    // the node's own clock when it wrote the last batch
	WallTime int64    // wall time of the last batch

	// Rewrite is the data between the last position that the journal proves durable and
	// End, or nil if there is none. A crash may have left this data readable but not
	// durable. It must be written again at RewriteAt and synced before the node acts on it.
	Rewrite   []byte
	RewriteAt Position

	// Torn is the number of bytes after End that must be overwritten with zeros. The range
	// covers every leftover batch that still has a valid header. If such a batch stayed, it
	// could later appear to follow a newly written batch. No other leftover bytes can be
	// mistaken for a batch.
	Torn int64

	// Empty lists the files after End that have no batch, in ascending order.
	Empty []uint64

	// Spare is the size in bytes of the first file in Empty if that file can be used like a
	// newly created one, and 0 otherwise.
	Spare int64
}

// Feed takes the whole contents of the next file and returns its batches. The Reader takes
// ownership of data, and the returned records refer to it. An error means that the node
// must not start, and explains the cause and the remedy.
func (r *Reader) Feed(seq uint64, data []byte) ([]Batch, error) {
	if r.last != 0 && seq != r.last+1 {
		return nil, fmt.Errorf("journal file %d is missing between %d and %d; %s", r.last+1, r.last, seq, remedy)
	}
	version := uint32(Version)
	if r.Old {
		version = OldVersion
	}
	c, err := scan(seq, version, data)
	if err != nil {
		return nil, err
	}
	if r.first == 0 {
		r.first = seq
	}
	r.last = seq
	r.synced = later(r.synced, c.synced)
	if err := r.checkSynced(seq, c.end); err != nil {
		return nil, err
	}
	if len(c.batches) == 0 {
		if r.filled != 0 && seq == r.filled+1 && !c.used {
			r.spare = int64(len(data))
		}
		return nil, nil
	}
	if seq > r.first {
		want := Position{r.filled, r.end}
		if r.filled != seq-1 || c.batches[0].Durable != want {
			return nil, fmt.Errorf("journal file %d does not continue from the end of file %d (offset %d); %s", seq, r.filled, r.end, remedy)
		}
	}
	r.filled, r.end, r.torn, r.salt, r.data, r.spare = seq, c.end, c.torn, c.salt, data, 0
	newest := c.batches[len(c.batches)-1]
	r.log, r.wall = newest.LogTime, newest.WallTime
	return c.batches, nil
}

// remedy is the advice at the end of errors about a damaged journal.
const remedy = "nothing was changed: restore the data directory from a backup, or move it aside, start with an empty directory and recover the intact messages with pestle broker salvage"

// checkSynced returns an error if data that a batch header declares durable is missing. It
// checks file seq, whose valid batches end at offset end, or the previous file.
func (r *Reader) checkSynced(seq uint64, end int64) error {
	at := Position{seq, end}
	if r.filled != 0 && r.synced.File == r.filled {
		at = Position{r.filled, r.end}
	}
	if at.Before(r.synced) && r.synced.File <= seq {
		return fmt.Errorf("journal file %d is damaged at offset %d: the data there is unreadable, but the journal was synced up to file %d offset %d; %s",
			at.File, at.Offset, r.synced.File, r.synced.Offset, remedy)
	}
	return nil
}

// Finish returns the journal's Tail after all files have been fed. It returns an error if
// files are missing.
func (r *Reader) Finish() (Tail, error) {
	if r.last < r.synced.File {
		return Tail{}, fmt.Errorf("the journal files after file %d are missing: the journal was synced up to file %d offset %d; %s", r.last, r.synced.File, r.synced.Offset, remedy)
	}
	var t Tail
	empty := r.filled + 1
	if r.filled == 0 {
		empty = r.first
	}
	for seq := empty; r.last != 0 && seq <= r.last; seq++ {
		t.Empty = append(t.Empty, seq)
	}
	if r.filled == 0 && r.first > r.Origin+1 {
		return Tail{}, fmt.Errorf("the journal files before file %d are missing, and that file is empty; %s", r.first, remedy)
	}
	if r.filled == 0 {
		return t, nil
	}
	t.End = Position{r.filled, r.end}
	t.Size, t.Salt, t.Spare = int64(len(r.data)), r.salt, r.spare
	t.LogTime, t.WallTime = r.log, r.wall
	t.Torn = r.torn - r.end
	t.RewriteAt = Position{File: r.filled}
	if r.synced.File == r.filled {
		t.RewriteAt = r.synced
	}
	if t.RewriteAt.Before(t.End) {
		t.Rewrite = r.data[t.RewriteAt.Offset:r.end]
	}
	return t, nil
}
