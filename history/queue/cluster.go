package queue

// The records in this file are optional, and only the simulator writes them. With them, the model
// allows less time, and knows which partitions a fault can affect.

// Leader says that a broker leads a Raft group from now on. Group 0 has the metadata. A history
// that has this record has one for every election, and for every change of Voters.
type Leader struct {
	Group  int
	Broker string // "" if the group has lost its leader
	Voters int
}

// Placement says which Raft group holds a partition.
type Placement struct {
	Topic     string
	Partition int // the bits of its message IDs above the offset
	Group     int
}

// Delays gives the longest times so far that no fault explains, in ns.
type Delays struct {
	Client int64 // of data between a recording client and a broker
	Peer   int64 // of data between two brokers, including the time to notice a loss
	Read   int64 // of a read from a disk
	Write  int64 // of any other operation on a disk
	Timer  int64 // by which a broker's timer was late
}

func (l *Leader) fields(c *codec) string {
	c.column(&c.event.Target, &l.Broker)
	number(c, "group", &l.Group)
	number(c, "voters", &l.Voters)
	return "leader"
}

func (p *Placement) fields(c *codec) string {
	c.column(&c.event.Topic, &p.Topic)
	number(c, "partition", &p.Partition)
	number(c, "group", &p.Group)
	return "placement"
}

func (d *Delays) fields(c *codec) string {
	number(c, "client", &d.Client)
	number(c, "peer", &d.Peer)
	number(c, "read", &d.Read)
	number(c, "write", &d.Write)
	number(c, "timer", &d.Timer)
	return "delays"
}
