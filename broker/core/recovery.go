package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/broker/client"
	"pestle/broker/cluster"
	"pestle/broker/consensus"
	"pestle/broker/delivery"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/broker/storage"
)

// Recovery builds a Core from what an earlier one left in the journal.
//
//	r := core.NewRecovery(cfg)
//	sync the directory, so that no file goes with the power that was just found
//	err := r.Load(files, read)
//	c, err := r.Finish(now, &fx)
//
// An error means that the node must not start; it says why and what to do.
//
// Of a long journal only the last files are read whole: each begins with all that the
// node knew then, and with a list of the messages in the file before it. Whatever is
// wrong with that, the whole journal is read, and decides.
type Recovery struct {
	cfg    step.Config
	c      *Core
	reader journal.Reader
	tail   journal.Tail
	failed error
	found  map[storage.Key]*index.Index // messages whose publish is not read

	files    int    // that were read whole
	before   File   // the last of those before them; none: there are none
	foreign  bool   // the journal is another node's
	damage   error  // why a file cannot be read; nil: it can, and when what it says is wrong the node must not start
	unlisted string // why the whole journal was read although it is long; empty: it was not

	passedOver string // what is wrong with files that are not needed; empty: nothing that is known
}

// File is a journal file as a start finds it.
type File struct {
	Number uint64
	Size   int64 // bytes
}

// NewRecovery begins the life of a node.
func NewRecovery(cfg step.Config) *Recovery {
	r := &Recovery{cfg: cfg.WithDefaults()}
	r.begin()
	r.failed = check(r.cfg)
	return r
}

// begin forgets all that was read.
func (r *Recovery) begin() {
	loop := &step.Loop{Config: r.cfg}
	shared := &state.Shared{Meta: state.NewMetadata()}
	c := &Core{
		Loop:   loop,
		Shared: shared,
		writer: storage.New(loop, shared),
	}
	c.peers = cluster.New(loop, shared, c.writer)
	c.consensus = consensus.New(loop, shared, c.writer, c.peers, above{c})
	c.delivery = delivery.New(loop, shared, c.writer, c.consensus)
	c.clients = client.New(loop, shared, c.writer, c.peers, c.consensus, c.delivery)
	*r = Recovery{cfg: r.cfg, c: c, found: map[storage.Key]*index.Index{}}
}

// check looks whether a configuration can be one.
func check(cfg step.Config) error {
	if cfg.DataGroups > state.MaxGroups {
		return fmt.Errorf("a node has at most %d data groups, not %d; lower Config.DataGroups", state.MaxGroups, cfg.DataGroups)
	}
	seen := map[uint64]bool{}
	for _, m := range cfg.Cluster {
		if m.ID == 0 || seen[m.ID] || len(m.Address) > state.MaxAddress {
			return fmt.Errorf("node %d of Config.Cluster is there twice, or has no id from 1, or an address longer than %d bytes", m.ID, state.MaxAddress)
		}
		seen[m.ID] = true
	}
	if !seen[cfg.Node] {
		return fmt.Errorf("node %d is not in Config.Cluster; add it with its address", cfg.Node)
	}
	return nil
}

// Load reads the journal: files are all there are, in ascending order, and read returns
// the first size bytes of one, which are the Recovery's from then on.
func (r *Recovery) Load(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	if r.failed != nil {
		return r.failed
	}
	if recent := len(files) - recentFiles; recent > 0 {
		err := r.list(files[:recent+1], read)
		if err == nil {
			err = r.load(files[recent:], read)
		}
		if err == nil {
			err = r.checkListed()
		}
		if err == nil {
			return nil
		}
		r.begin()
		r.unlisted = err.Error()
	}
	if r.LoadWhole(files, read) != nil && r.damage != nil {
		r.loadNeeded(files, read)
	}
	return r.failed
}

// loadNeeded starts from a damaged journal when the damage is in files that nothing needs
// any more: they wait to be used again, and the file behind them has all that the node knew.
func (r *Recovery) loadNeeded(files []File, read func(file uint64, size int64) ([]byte, error)) {
	failed := r.failed
	damage, _, _ := strings.Cut(r.damage.Error(), ";") // without what to do when the node does not start
	for skip := max(1, len(files)-recentFiles+1); skip < len(files); skip++ {
		r.begin()
		err := r.list(files[:skip+1], read)
		if err == nil {
			err = r.load(files[skip:], read)
		}
		if err == nil {
			err = r.checkListed()
		}
		needed := func(f *storage.File) bool { return f.Live > 0 }
		if err == nil && !slices.ContainsFunc(r.c.writer.Files[:skip], needed) {
			r.passedOver = damage
			return
		}
	}
	r.begin()
	r.failed = failed
}

// recentFiles are read whole: the last one may be empty, and the one before it may have
// no beginning yet. What they hold of the groups' logs is there for who lacks it.
const recentFiles = 3

// Unlisted says why the whole journal was read although it is long; empty: it was not.
func (r *Recovery) Unlisted() string { return r.unlisted }

// Partly reports that some files were not read whole.
func (r *Recovery) Partly() bool { return r.before != (File{}) }

// LoadWhole is Load that reads everything: what comes of it is the same.
func (r *Recovery) LoadWhole(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	if r.failed == nil {
		r.failed = r.advise(r.load(files, read))
	}
	return r.failed
}

// headStart is so much of a file as mostly tells how long the list in it is.
const headStart = 1 << 10

// list reads how files begin, but for the last, which is read whole, and the first:
// what was before that is gone.
func (r *Recovery) list(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	for i, f := range files[:len(files)-1] {
		if i == 0 {
			r.passOver(f)
			continue
		}
		var head journal.Batch
		for size := int64(headStart); len(head.Records) < 2 && size > 0 && size <= f.Size; {
			data, err := read(f.Number, size)
			if err != nil {
				return err
			}
			head, size = journal.Head(f.Number, data)
		}
		if err := r.keepListing(f.Number, head); err != nil {
			return err
		}
		r.passOver(f)
	}
	return nil
}

// passOver goes on behind a file that is not read whole.
func (r *Recovery) passOver(f File) {
	r.c.writer.PassOver(f.Number, f.Size)
	r.before = f
}

// keepListing notes what a file says of the messages in the one before it.
func (r *Recovery) keepListing(file uint64, head journal.Batch) error {
	if b := r.before; file != b.Number+1 || head.Durable.File != b.Number || head.Durable.Offset > b.Size {
		return fmt.Errorf("journal file %d does not go on where file %d ends, which has %d bytes", file, b.Number, b.Size)
	}
	if len(head.Records) < 2 || head.Records[1].Kind != state.RecordListing {
		return fmt.Errorf("journal file %d does not say which messages are in file %d", file, r.before.Number)
	}
	return r.c.writer.ReadListing(file, head.Records[1], func(key storage.Key, l *index.Index) {
		found := r.foundOf(key)
		l.Spans(func(lo, hi uint64) { found.Forget(lo, hi, nil, nil) }) // they have moved
		found.Adopt(l)
	})
}

// checkListed looks whether all messages are there that the state needs.
func (r *Recovery) checkListed() error {
	for i, g := range r.c.Groups {
		for _, p := range g.Partitions {
			if n := p.Lacks(); n != 0 && r.c.consensus.Replica(uint32(i+1)).IsWhole() {
				return fmt.Errorf("the lists of messages in journal files lack %d of topic %q", n, p.Topic)
			}
		}
	}
	return nil
}

// load reads files whole.
func (r *Recovery) load(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	for _, f := range files {
		data, err := read(f.Number, f.Size)
		var batches []journal.Batch
		if err == nil {
			batches, err = r.reader.Feed(f.Number, data)
		}
		if r.damage = err; err == nil {
			err = r.replay(f.Number, f.Size, batches)
		}
		if err != nil {
			return err
		}
	}
	var err error
	if r.tail, err = r.reader.Finish(); err != nil {
		return err
	}
	// Members of long ago could elect this node, and others at the same time another one.
	for _, s := range r.c.consensus.Replicas {
		if err := r.c.consensus.ApplyUpTo(s, s.Log.Settled()); err != nil {
			return err
		}
	}
	r.findMessages()
	return r.c.checkWhole()
}

// advise says what is to be done in a cluster about a journal from which a node
// cannot start: a copy of it would be another life of an id.
func (r *Recovery) advise(err error) error {
	switch {
	case err == nil:
		return nil
	case r.foreign:
		return fmt.Errorf("%w; give it its own data directory", err)
	case len(r.c.Config.Cluster) > 1:
		return fmt.Errorf("%w. This is a node of a cluster: restore no copy, start a new node under a new id with --join and run pestle cluster replace %d --new ID --address HOST:PORT", err, r.c.Config.Node)
	}
	return err
}

func (r *Recovery) replay(file uint64, size int64, batches []journal.Batch) error {
	if len(batches) == 0 {
		return nil
	}
	first := r.files == 0
	if err := r.c.writer.Found(file, size, batches); err != nil {
		return err
	}
	if r.files++; first && r.Partly() {
		if err := r.keepListing(file, batches[0]); err != nil {
			return err
		}
	}
	for i, b := range batches {
		for _, record := range b.Records {
			err := r.replayRecord(file, b.LogTime, record, first && i == 0)
			if r.foreign {
				return fmt.Errorf("journal file %d: %w", file, err)
			}
			if err != nil {
				return fmt.Errorf("journal file %d, record at offset %d: %w; this program cannot have written it: keep the data directory and report it", file, record.At, err)
			}
		}
	}
	return nil
}

// replayRecord takes a record. The checkpoints of the oldest file are the state
// to begin with; later ones repeat what the records before them say.
func (r *Recovery) replayRecord(file uint64, stamp int64, record journal.Record, first bool) (err error) {
	c := r.c
	if record.Group > state.MaxGroups {
		return fmt.Errorf("there is no group %d", record.Group)
	}
	if state.IsStamped(record.Kind) {
		c.writer.Stamps[record.Group] = stamp
	}
	switch record.Kind {
	case state.RecordListing:
		return c.writer.ReadListing(file, record, nil)
	case state.RecordPages:
		return nil
	case state.RecordIdentity:
		if c.peers.Identity, err = cluster.DecodeIdentity(record.Payload); err == nil && c.peers.Identity.Node != c.Config.Node {
			r.foreign = true
			err = fmt.Errorf("the journal is that of node %d, and this is to be node %d", c.peers.Identity.Node, c.Config.Node)
		}
		return err
	case state.RecordMessages:
		return r.messages(record.Group, record.Payload, journal.Position{File: file, Offset: record.At})
	}
	return c.consensus.Replay(file, record, first)
}

// messages notes where messages stand that came without their publish. Whether
// they are needed is only known at the end.
func (r *Recovery) messages(group uint32, payload []byte, at journal.Position) error {
	partition, list, err := state.DecodeCopies(payload, at, nil)
	if err == nil && group == 0 {
		err = fmt.Errorf("a message is of the metadata")
	}
	if err != nil {
		return err
	}
	for _, x := range list {
		r.foundOf(storage.KeyOf(group, partition)).Put(x.Message)
	}
	return nil
}

func (r *Recovery) foundOf(key storage.Key) *index.Index {
	if r.found[key] == nil {
		r.found[key] = &index.Index{}
	}
	return r.found[key]
}

// findMessages lets messages be where they are listed, or were written without their
// publish. One that is not known to be committed yet will bring its own place.
func (r *Recovery) findMessages() {
	c := r.c
	for _, key := range slices.Sorted(maps.Keys(r.found)) {
		group, partition := key.Split()
		if p, found := c.Group(group).Partition(partition), r.found[key]; p != nil {
			p.Messages.Each(func(m index.Message) {
				// A copy for a snapshot that was given up is in no listing: a later start would miss it.
				if x, there := found.At(m.Offset); there && x.Where.Before(m.Where) {
					found.Forget(m.Offset, m.Offset+1, nil, nil)
				}
			})
			found.Tally(c.writer.Use)
			found.Spans(func(lo, hi uint64) { c.writer.Forget(&p.Messages, lo, hi) })
			c.writer.TakeOver(p, found)
		}
	}
}

// Finish returns the Core. What it has to do before it can serve is in fx;
// from now on it wants to be stepped.
func (r *Recovery) Finish(now step.Time, fx *step.Effects) (*Core, error) {
	if r.failed != nil {
		return nil, r.failed
	}
	c := r.c
	c.Now, c.startWall = now, now.Wall
	if r.unlisted != "" {
		fx.Log(step.Warn, "the whole journal was read, which takes longer: %s", r.unlisted)
	}
	if r.passedOver != "" {
		fx.Log(step.Warn, "the journal is damaged where nothing is needed any more, and the node starts without that; look at the disk: %s", r.passedOver)
	}
	c.writer.Resume(now, r.tail, fx)
	if r.files == 0 {
		c.consensus.Begin()
		return c, nil
	}
	c.consensus.SetClocks()
	return c, nil
}

// recovered begins to serve: the journal is durable up to its end.
func (c *Core) recovered(now step.Time, fx *step.Effects) {
	if c.writer.IsEmpty() {
		c.consensus.PlaceHead()
	}
	messages := 0
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			c.delivery.OpenChannels(now, p)
			messages += p.Messages.Count()
		}
	}
	c.Recovered = true
	c.consensus.Start(now, fx)
	c.writer.CreateAhead(fx)
	fx.Log(step.Info, "recovered: %d topics, %d channels, %d messages, %d journal files", len(c.Meta.Topics), len(c.delivery.Channels), messages, len(c.writer.Files))
	c.clients.Start(now, fx)
}

// checkWhole looks whether every message that some channel needs is there: a
// file that was taken away at the front of the journal leaves no other trace.
func (c *Core) checkWhole() error {
	for i, g := range c.Groups {
		if !c.consensus.Replica(uint32(i + 1)).IsWhole() {
			continue // entries to come say which were finished
		}
		for _, p := range g.Partitions {
			first := p.Messages.First(p.Next)
			need := p.KeepFrom
			for i, ch := range p.Channels {
				if floor := ch.Floor(); i == 0 || floor < need {
					need = floor
				}
			}
			if need < first {
				return fmt.Errorf("messages %d to %d of topic %q are needed and are in none of the journal files: the oldest ones are missing; restore the data directory from a copy", need, first-1, p.Topic)
			}
		}
	}
	return nil
}
