package core

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/broker/index"
	"pestle/broker/internal/client"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/delivery"
	"pestle/broker/internal/relay"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Recovery builds a Core from the journal that the node's previous incarnation left.
//
//	r := core.NewRecovery(cfg)
//	// Sync the directory, so that a power loss cannot remove a file that was just found.
//	err := r.Load(files, read)
//	c, err := r.Finish(now, &fx)
//
// An error means that the node must not start. It gives the reason and the remedy.
//
// Of a long journal, only the last files are read in full. This is enough because each file
// starts with the node's complete state and a listing of the messages in the previous file.
// If this shortcut fails for any reason, the whole journal is read instead.
type Recovery struct {
	// OnStore, if not nil, is called with the checksum of every message that the node stores
	// after recovery. It lets a simulator see a message that is released in the same step.
	OnStore func(sum uint32)

	cfg     step.Config
	anyNode bool // Accept the journal of any node, because none will start.
	c       *Core
	reader  journal.Reader
	tail    journal.Tail
	failed  error
	found   positions // Messages found through an on-disk index or a later copy, rather than through their publish entry.
	copies  positions // Copies in the file that was read last.
	unused  positions // Copies that are missing from the listing of their file.

	files    int    // Number of files read in full.
	before   File   // Last file that was not read in full; zero if there is none.
	foreign  bool   // The journal belongs to another node.
	damage   error  // Why a file is unreadable, or nil. If a readable file has invalid content, the node must not start.
	unlisted string // Why a long journal had to be read in full; empty if it did not.

	ignoredDamage string // Description of damage that was ignored because its files are not needed; empty if none.
}

// File describes a journal file found at startup.
type File struct {
	Number uint64
	Size   int64 // In bytes.
}

// NewRecovery returns a Recovery for a node that is starting with the given configuration.
func NewRecovery(cfg step.Config) *Recovery {
	r := &Recovery{cfg: cfg.WithDefaults()}
	r.reset()
	r.failed = validateConfig(r.cfg)
	return r
}

// reset discards everything read so far and starts again with an empty Core.
func (r *Recovery) reset() {
	loop := step.NewLoop(r.cfg)
	shared := &state.Shared{Meta: state.NewMetadata()}
	c := &Core{
		Loop:   loop,
		Shared: shared,
		writer: storage.New(loop, shared),
	}
	c.peers = cluster.New(loop, shared, c.writer)
	c.consensus = consensus.New(loop, shared, c.writer, c.peers, above{c})
	c.delivery = delivery.New(loop, shared, c.writer, c.consensus)
	c.relay = relay.New(loop, shared, c.writer, c.peers, c.consensus, c.delivery)
	c.clients = client.New(loop, shared, c.writer, c.peers, c.consensus, c.delivery, c.relay)
	*r = Recovery{OnStore: r.OnStore, cfg: r.cfg, anyNode: r.anyNode, c: c, reader: journal.Reader{Origin: r.cfg.Origins.File}, found: positions{}, copies: positions{}, unused: positions{}}
}

// validateConfig returns an error if cfg is invalid.
func validateConfig(cfg step.Config) error {
	if cfg.DataGroups > state.MaxGroups {
		return fmt.Errorf("a node has at most %d data groups, not %d; lower Config.DataGroups", state.MaxGroups, cfg.DataGroups)
	}
	if cfg.ClusterNumber > state.MaxClusterNumber {
		return fmt.Errorf("a cluster's number is at most %d, not %d; lower Config.ClusterNumber", state.MaxClusterNumber, cfg.ClusterNumber)
	}
	seen := map[uint64]bool{}
	for _, m := range cfg.Cluster {
		if m.ID == 0 || seen[m.ID] || len(m.Address) > state.MaxAddress {
			return fmt.Errorf("invalid node %d in Config.Cluster: IDs must be unique and at least 1, and addresses at most %d bytes long", m.ID, state.MaxAddress)
		}
		seen[m.ID] = true
	}
	if !seen[cfg.Node] {
		return fmt.Errorf("node %d is not in Config.Cluster; add it with its address", cfg.Node)
	}
	return nil
}

// Load reads the journal. The files argument lists all journal files in ascending order.
// The read callback returns the first size bytes of a file, and the Recovery takes
// ownership of them.
func (r *Recovery) Load(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	if r.failed != nil {
		return r.failed
	}
	if recent := len(files) - recentFiles; recent > 0 {
		err := r.loadListings(files[:recent+1], read)
		if err == nil {
			err = r.load(files[recent:], read)
		}
		if err == nil {
			err = r.checkListed()
		}
		if err == nil {
			return nil
		}
		r.reset()
		r.unlisted = err.Error()
	}
	if r.LoadWhole(files, read) != nil && r.damage != nil {
		r.loadNeeded(files, read)
	}
	return r.failed
}

// loadNeeded tries to recover from a damaged journal by skipping its oldest files. This
// succeeds if the skipped files hold no live message and only wait to be recycled, because
// the next file starts with the node's complete state.
func (r *Recovery) loadNeeded(files []File, read func(file uint64, size int64) ([]byte, error)) {
	failed := r.failed
	damage, _, _ := strings.Cut(r.damage.Error(), ";") // Drop the advice, which applies only if the node cannot start.
	for skip := max(1, len(files)-recentFiles+1); skip < len(files); skip++ {
		r.reset()
		err := r.loadListings(files[:skip+1], read)
		if err == nil {
			err = r.load(files[skip:], read)
		}
		if err == nil {
			err = r.checkListed()
		}
		needed := func(f *storage.File) bool { return f.Live > 0 }
		if err == nil && !slices.ContainsFunc(r.c.writer.Files[:skip], needed) {
			r.ignoredDamage = damage
			return
		}
	}
	r.reset()
	r.failed = failed
}

// recentFiles is the number of newest files that are read in full. The last file may be
// empty, and the one before it may not have its checkpoints yet. The log entries in these
// files are available to lagging followers.
const recentFiles = 3

// Unlisted returns the reason why a long journal had to be read in full, or "" if it did
// not.
func (r *Recovery) Unlisted() string { return r.unlisted }

// Partly reports whether any file was not read in full.
func (r *Recovery) Partly() bool { return r.before != (File{}) }

// LoadWhole is like Load but reads every file in full. The resulting state is the same.
func (r *Recovery) LoadWhole(files []File, read func(file uint64, size int64) ([]byte, error)) error {
	if r.failed == nil {
		r.failed = r.advise(r.load(files, read))
	}
	return r.failed
}

// headStart is the size of the first read of a journal file, in bytes. It is usually enough
// to learn the length of the message index at the file's start.
const headStart = 1 << 10

// loadListings reads the start of each journal file, which indexes the messages of the
// previous file. It skips the last file, which is read in full later, and the first, whose
// predecessor is gone.
func (r *Recovery) loadListings(files []File, read func(file uint64, size int64) ([]byte, error)) error {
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

// passOver registers a file that is not read in full.
func (r *Recovery) passOver(f File) {
	r.c.writer.PassOver(f.Number, f.Size)
	r.before = f
}

// keepListing loads the index at the start of a journal file, which locates the messages of
// the previous file.
func (r *Recovery) keepListing(file uint64, head journal.Batch) error {
	if b := r.before; file != b.Number+1 || head.Durable.File != b.Number || head.Durable.Offset > b.Size {
		return fmt.Errorf("journal file %d does not continue from the end of file %d, which has %d bytes", file, b.Number, b.Size)
	}
	if len(head.Records) < 2 || head.Records[1].Kind != state.RecordListing {
		return fmt.Errorf("journal file %d lacks the list of the messages in file %d", file, r.before.Number)
	}
	return r.c.writer.ReadListing(file, head.Records[1], func(key storage.Key, l *index.Index) {
		found := r.found.of(key)
		l.Spans(func(lo, hi uint64) { found.Forget(lo, hi, nil, nil) }) // These messages have moved, so forget their old positions.
		found.Adopt(l)
	})
}

// checkListed returns an error if any message that the state needs was not found.
func (r *Recovery) checkListed() error {
	for i, g := range r.c.Groups {
		for _, p := range g.Partitions {
			if n := p.Lacks(); n != 0 && r.c.consensus.Replica(uint32(i+1)).IsWhole() {
				return fmt.Errorf("the message lists in the journal files lack %d of the messages of topic %q", n, p.Topic)
			}
		}
	}
	return nil
}

// load reads and replays the given files in full.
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
	// Apply the membership changes that must be committed. Otherwise an outdated membership
	// could elect this node while the current one elects another.
	for _, s := range r.c.consensus.Replicas {
		if err := r.c.consensus.ApplyUpTo(s, s.Log.Settled()); err != nil {
			return err
		}
	}
	r.findMessages()
	return r.c.checkWhole()
}

// advise adds a remedy to a recovery error. A cluster node must be replaced rather than
// restored from a backup, because a restored node would have forgotten promises made under
// its ID.
func (r *Recovery) advise(err error) error {
	switch {
	case err == nil || isNewer(err):
		return err
	case r.foreign:
		return fmt.Errorf("%w; start with --node-id %d. A node's ID cannot change: a new node needs an empty data directory, --join and pestle cluster add", err, r.c.peers.Identity.Node)
	case len(r.c.Config.Cluster) > 1:
		return fmt.Errorf("%w. This node belongs to a cluster, so do not restore it from a copy: start a new node with a new ID and --join, and run pestle cluster replace %d --new ID --address HOST:PORT", err, r.c.Config.Node)
	}
	return err
}

func (r *Recovery) replay(file uint64, size int64, batches []journal.Batch) error {
	if len(batches) == 0 {
		return nil
	}
	r.sortCopies(file, batches[0].Records)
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
			if isNewer(err) {
				return newerJournalError(file, err)
			}
			if r.foreign {
				return err
			}
			if err != nil {
				return fmt.Errorf("journal file %d, record at offset %d: %w; this is a bug or data corruption: keep the data directory and report it", file, record.At, err)
			}
		}
	}
	return nil
}

// replayRecord processes one journal record. The checkpoints of the oldest file provide the
// initial state. Later checkpoints only repeat the result of the records before them.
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
	case state.KindAccess:
		c.recoveredAccess = record.Index
	case state.RecordIdentity:
		if c.peers.Identity, err = cluster.DecodeIdentity(record.Payload); err == nil && c.peers.Identity.Node != c.Config.Node && !r.anyNode {
			r.foreign = true
			err = fmt.Errorf("the data directory belongs to node %d, but --node-id is %d", c.peers.Identity.Node, c.Config.Node)
		}
		return cmp.Or(err, c.checkLevel())
	case state.RecordMessages:
		return r.recordCopies(record.Group, record.Payload, journal.Position{File: file, Offset: record.At})
	}
	return c.consensus.Replay(file, record, first)
}

// recordCopies records the positions of messages that were copied into the journal outside
// their publish entry. Whether they are still needed is known only at the end of recovery.
func (r *Recovery) recordCopies(group uint32, payload []byte, at journal.Position) error {
	partition, list, err := state.DecodeCopies(payload, at, nil)
	if err == nil && group == 0 {
		err = fmt.Errorf("the metadata group cannot hold messages")
	}
	if err != nil {
		return err
	}
	for _, x := range list {
		r.copies.of(storage.KeyOf(group, partition)).Put(x.Message)
	}
	return nil
}

// findMessages adds the message positions from on-disk indexes and from copied messages to
// the partitions' in-memory indexes. A message that is not yet known to be committed gets
// its position when its entry is applied.
func (r *Recovery) findMessages() {
	c := r.c
	r.sortCopies(0, nil)
	for _, key := range slices.Sorted(maps.Keys(r.found)) {
		group, partition := key.Split()
		if p, found := c.Group(group).Partition(partition), r.found[key]; p != nil {
			p.Messages.Each(func(m index.Message) {
				// Ignore a copy that is older than the publish entry. It may come from an
				// abandoned snapshot, and is then in no on-disk index, so a later recovery
				// would miss it.
				if x, there := found.At(m.Offset); there && x.Where.Before(m.Where) {
					found.Forget(m.Offset, m.Offset+1, nil, nil)
				}
			})
			found.Tally(c.writer.Use)
			found.Spans(func(lo, hi uint64) { c.writer.Forget(&p.Messages, lo, hi) })
			c.writer.TakeOver(p, found)
		}
	}
	r.adoptUnused()
}

// Finish returns the recovered Core, and appends to fx the I/O that must complete before it
// can serve clients. From then on, the caller must pass every event to Step.
func (r *Recovery) Finish(now step.Time, fx *step.Effects) (*Core, error) {
	if r.failed != nil {
		return nil, r.failed
	}
	c := r.c
	if r.files == 0 && c.Config.Join && len(c.Config.Cluster) == 1 {
		return nil, errors.New("--cluster lists only this node, but --join needs at least one node of the running cluster in it")
	}
	if err := c.checkFlags(); err != nil {
		return nil, err
	}
	c.Now, c.startWall = now, now.Wall
	c.writer.OnStore = r.OnStore
	if r.unlisted != "" {
		fx.Warn("fast recovery failed, so the whole journal was read", step.String("reason", r.unlisted))
	}
	if r.ignoredDamage != "" {
		fx.Warn("skipped damaged journal files that hold no live messages", step.String("error", r.ignoredDamage), step.Advice("check the disk"))
	}
	c.writer.Resume(now, r.tail, fx)
	if r.files == 0 {
		c.consensus.Begin()
		return c, nil
	}
	c.consensus.SetClocks()
	return c, nil
}

// startServing starts to serve clients, once the whole journal is durable.
func (c *Core) startServing(now step.Time, fx *step.Effects) {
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
	fx.Info("recovered", step.Int("topics", len(c.Meta.Topics)), step.Int("channels", len(c.delivery.Channels)),
		step.Int("messages", messages), step.Int("journal_files", len(c.writer.Files)))
	c.clients.Start(now, fx)
}

// checkWhole returns an error if a message that a channel needs is missing. This is the
// only way to detect that the oldest journal files were deleted.
func (c *Core) checkWhole() error {
	for i, g := range c.Groups {
		if !c.consensus.Replica(uint32(i + 1)).IsWhole() {
			continue // Messages may be missing after a snapshot, until later entries mark them as finished.
		}
		for _, p := range g.Partitions {
			first := p.Messages.First(p.Next)
			if need := p.NextNeeded(0); need < first {
				return fmt.Errorf("unfinished messages %d to %d of topic %q are in no journal file: the oldest files are missing; restore the data directory from a copy", need, first-1, p.Topic)
			}
		}
	}
	return nil
}
