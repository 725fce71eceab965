package backup

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"pestle/broker/internal/codec"
	"pestle/broker/journal"
	"pestle/broker/state"
)

// Contents is a verified backup without its message bodies.
type Contents struct {
	origin Origin
	shared state.Shared
	walls  []int64 // for each data group, the wall time at which its checkpoint was taken
	newest []int64 // for each data group, the timestamp of its newest entry, or 0
	digest []byte
	size   int64 // bytes of the backup
	bodies int64 // bytes of the message bodies

	unreadable int64 // messages whose body the node could not read
}

// Progress is called with the number of messages that have been processed, and the number
// that are expected in all.
type Progress func(done, total int64)

// copied tracks which of a partition's messages a backup has.
type copied struct {
	next    uint64       // offset after the last message seen
	missing []state.Span // offsets that the checkpoint needs and the backup lacks
}

// skipTo records that the backup has no message from x.next up to the given offset.
func (x *copied) skipTo(p *state.Partition, offset uint64) {
	if x.next < offset {
		if first := p.NextNeeded(x.next); first < offset {
			x.missing = append(x.missing, state.Span{Lo: first, Hi: offset})
		}
	}
}

// inspection is the state of one call of Inspect.
type inspection struct {
	Contents
	copied      map[*state.Partition]*copied
	list        []state.Copy
	done, total int64
}

// Inspect reads and verifies a whole backup. If the backup is unusable, the error is an
// *Error. Memory use depends on the channels' state, and not on the number of messages.
func Inspect(in io.Reader, progress Progress) (*Contents, error) {
	r, err := newReader(in)
	if err != nil {
		return nil, err
	}
	c := &inspection{copied: map[*state.Partition]*copied{}}
	for {
		x, err := r.next()
		if err != nil {
			return nil, err
		}
		if want := c.expected(); x.kind != want && (x.kind != kindMessages || want != kindMetadata) {
			return nil, x.damaged("a record of kind %d is out of order", x.kind)
		}
		switch x.kind {
		case kindOrigin:
			err = c.readOrigin(x)
		case kindGroup:
			err = c.readGroup(x)
		case kindMessages:
			err = c.readMessages(x)
			progress(c.done, c.total)
		case kindMetadata:
			err = c.readMetadata(x)
		case kindTrailer:
			c.digest, c.size = x.payload, r.offset
			return &c.Contents, nil
		}
		if errors.Is(err, state.ErrNewer) {
			return nil, x.newer(err.Error())
		}
		if err != nil {
			return nil, x.damaged("%v", err)
		}
	}
}

// expected returns the kind of the next record. Messages may precede the metadata.
func (c *inspection) expected() uint32 {
	switch {
	case c.origin.Groups == 0:
		return kindOrigin
	case uint32(len(c.shared.Groups)) < c.origin.Groups:
		return kindGroup
	case c.shared.Meta == nil:
		return kindMetadata
	}
	return kindTrailer
}

func (c *inspection) readOrigin(x record) error {
	if err := json.Unmarshal(x.payload, &c.origin); err != nil {
		return err
	}
	if c.origin.Groups == 0 || c.origin.Groups > state.MaxGroups {
		return errors.New("the number of data groups is invalid")
	}
	return nil
}

func (c *inspection) readGroup(x record) error {
	d := codec.Decoder{In: x.payload}
	wall, logTime := int64(d.Fixed64()), int64(d.Fixed64())
	if d.Err != nil || wall < 0 || logTime < 0 || x.group != uint32(len(c.shared.Groups)+1) {
		return errors.New("the number or the clock of a data group is invalid")
	}
	g, err := state.LoadGroup(d.In, state.Nowhere{})
	if err != nil {
		return err
	}
	for _, p := range g.Partitions {
		if err := p.Check(); err != nil {
			return err
		}
		c.copied[p] = &copied{}
		c.total += p.Lacks()
	}
	c.newest = append(c.newest, g.LogTime)
	g.LogTime = max(g.LogTime, logTime)
	c.shared.Groups, c.walls = append(c.shared.Groups, g), append(c.walls, wall)
	return nil
}

// decodeMessages decodes a record of messages and appends them to list. The partition is
// nil if the state does not have it.
func (c *Contents) decodeMessages(x record, list []state.Copy) (*state.Partition, []state.Copy, error) {
	id, list, err := state.DecodeCopies(x.payload, journal.Position{}, list)
	if err != nil || x.group == 0 || x.group > uint32(len(c.shared.Groups)) {
		return nil, nil, err
	}
	return c.shared.Group(x.group).Partition(id), list, nil
}

func (c *inspection) readMessages(x record) error {
	p, list, err := c.decodeMessages(x, c.list[:0])
	if err != nil {
		return err
	}
	if p == nil {
		return errors.New("it has messages of an unknown topic")
	}
	seen := c.copied[p]
	for _, m := range list {
		intact := m.Matches(m.Content)
		if !intact {
			c.unreadable++
		}
		if m.Offset < seen.next || m.Offset >= p.Next || !intact && !c.origin.Lossy {
			return errors.New("a message of topic " + p.Topic + " is out of order or does not match its checksum")
		}
		seen.skipTo(p, m.Offset)
		seen.next = m.Offset + 1
		c.bodies += int64(m.Size)
	}
	c.list, c.done = list, c.done+int64(len(list))
	return nil
}

func (c *inspection) readMetadata(x record) (err error) {
	if c.shared.Meta, err = state.LoadMetadata(x.payload); err != nil {
		return err
	}
	if c.shared.Meta.Groups != c.origin.Groups {
		return errors.New("the metadata has another number of data groups")
	}
	for p, seen := range c.copied {
		seen.skipTo(p, p.Next)
	}
	if err := c.shared.Reconcile(); err != nil {
		return err
	}
	for p, seen := range c.copied {
		p.Discard(seen.missing, c.shared.Meta.Level)
	}
	for _, g := range c.shared.Groups {
		if level := c.shared.Meta.Level; level > state.Level1 {
			g.Level = max(g.Level, level) // only a checkpoint from level 2 on can hold what Discard has recorded
		}
	}
	return nil
}

// Summary describes what a restore of a backup yields.
type Summary struct {
	ID         string    `json:"id"` // the SHA-256 in the trailer, in hexadecimal
	Started    time.Time `json:"started"`
	Node       uint64    `json:"source_node"`
	Release    string    `json:"release"`
	Level      uint8     `json:"feature_level"`
	DataGroups uint32    `json:"data_groups"`
	Bytes      int64     `json:"bytes"`      // size of the backup
	Messages   int64     `json:"messages"`   // messages that at least one channel has not finished
	Unreadable int64     `json:"unreadable"` // messages whose body is missing; possible only if the backup allowed unreadable messages
	Topics     []Topic   `json:"topics"`

	LastWrite time.Time `json:"last_write,omitzero"` // set only for a backup of stopped nodes; see Origin
	Groups    []Group   `json:"groups,omitempty"`    // set only then too

	AccessControl bool         `json:"access_control,omitempty"` // the cluster is known to have had access control
	AccessRules   []AccessRule `json:"access_rules,omitempty"`
}

// Group says how far a stopped node had followed a data group that has topics.
type Group struct {
	Group       uint32    `json:"group"`
	NewestEntry time.Time `json:"newest_entry,omitzero"` // messages with later timestamps are missing; zero if all are
	Topics      []string  `json:"topics"`
}

// AccessRule describes a token or certificate that a restore makes valid.
type AccessRule struct {
	Kind  string   `json:"kind"`
	Name  string   `json:"name"`
	Allow []string `json:"allow"`
}

func (c *Contents) groups() (list []Group) {
	for i, g := range c.shared.Groups {
		x := Group{Group: uint32(i + 1)}
		if c.newest[i] != 0 {
			x.NewestEntry = time.Unix(0, c.newest[i]).UTC()
		}
		for _, p := range g.Partitions {
			x.Topics = append(x.Topics, p.Topic)
		}
		slices.Sort(x.Topics)
		if x.Topics = slices.Compact(x.Topics); len(x.Topics) > 0 {
			list = append(list, x)
		}
	}
	return list
}

// Topic describes one topic of a backup.
type Topic struct {
	Name     string    `json:"name"`
	Paused   bool      `json:"paused"`
	Messages int64     `json:"messages"`
	Channels []Channel `json:"channels"`
}

// Channel describes one channel of a backup.
type Channel struct {
	Name     string `json:"name"`
	Paused   bool   `json:"paused"`
	Messages int64  `json:"messages"` // messages that the channel has not finished
}

// Summary returns a description of the backup.
func (c *Contents) Summary() Summary {
	s := Summary{
		ID: hex.EncodeToString(c.digest), Started: time.Unix(0, c.origin.Started).UTC(), Node: c.origin.Node, Release: c.origin.Release,
		Level: c.level(), DataGroups: c.origin.Groups, Bytes: c.size, Unreadable: c.unreadable, Topics: []Topic{},
	}
	if c.origin.LastWrite != 0 {
		s.LastWrite, s.Groups = time.Unix(0, c.origin.LastWrite).UTC(), c.groups()
	}
	s.AccessControl = c.origin.Protected || len(c.shared.Meta.Access.List) > 0
	for _, r := range c.shared.Meta.Access.List {
		kind := "token"
		if r.Certificate {
			kind = "certificate"
		}
		s.AccessRules = append(s.AccessRules, AccessRule{kind, r.Name, strings.Fields(r.Grants)})
	}
	for _, t := range c.shared.Meta.Topics {
		topic := Topic{Name: t.Name, Channels: make([]Channel, len(t.Channels))}
		for _, x := range t.Placements {
			p := c.shared.Group(x.Group).Partition(x.Partition)
			topic.Paused, topic.Messages = p.Paused, topic.Messages+p.Lacks()
			for i, info := range t.Channels {
				if topic.Channels[i].Name = info.Name; p.Channel(info.ID) != nil {
					ch := p.Channel(info.ID)
					topic.Channels[i].Paused = ch.Paused
					topic.Channels[i].Messages += int64(p.Next-ch.Start) - ch.Finished.Count()
				}
			}
		}
		s.Topics, s.Messages = append(s.Topics, topic), s.Messages+topic.Messages
	}
	return s
}

// level returns the feature level that the backup's data needs.
func (c *Contents) level() state.Level {
	level := c.shared.Meta.Level
	for _, g := range c.shared.Groups {
		level = max(level, g.Level)
	}
	return level
}
