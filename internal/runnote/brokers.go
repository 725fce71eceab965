package runnote

// This file has the notes about brokers, directories and the limits of a topic.

// Starved says that a broker waited for a CPU, and had none, just before the line.
type Starved struct {
	Broker string
	For    int64
}

func (n Starved) write() fields {
	return fields{What: "starved", Target: n.Broker, Defer: n.For}
}

func (Starved) read(f fields) Starved {
	return Starved{Broker: f.Target, For: f.Defer}
}

// Memory is a sample of a broker while no message is queued or in flight.
type Memory struct {
	Broker  string
	Bytes   int
	Entries int // the number of entries in its lookup tables
}

func (n Memory) write() fields {
	return fields{What: "memory", Target: n.Broker, Size: n.Bytes, Held: n.Entries}
}

func (Memory) read(f fields) Memory {
	return Memory{Broker: f.Target, Bytes: f.Size, Entries: f.Held}
}

// Storage says how much of its disk a broker uses after it had time to reclaim space.
type Storage struct {
	Broker string
	Bytes  int
}

func (n Storage) write() fields {
	return fields{What: "storage", Target: n.Broker, Size: n.Bytes}
}

func (Storage) read(f fields) Storage {
	return Storage{Broker: f.Target, Bytes: f.Size}
}

// Housekeeping says that a broker has reorganised its files while faults were being injected.
type Housekeeping struct {
	Broker   string
	Activity string
	Times    int // 0 if the note says only that the activity is watched
}

func (n Housekeeping) write() fields {
	return fields{What: "housekeeping", Target: n.Broker, Text: n.Activity, Size: n.Times}
}

func (Housekeeping) read(f fields) Housekeeping {
	return Housekeeping{Broker: f.Target, Activity: f.Text, Times: f.Size}
}

// Instance says that a broker has answered a request.
type Instance struct {
	Broker string
	ID     string // the same in all answers of one run of the broker's process
	Took   int64  // the time since the request began
}

func (n Instance) write() fields {
	return fields{What: "instance", Target: n.Broker, Text: n.ID, Defer: n.Took}
}

func (Instance) read(f fields) Instance {
	return Instance{Broker: f.Target, ID: f.Text, Took: f.Defer}
}

// Leads says that a broker leads a group of the workload's topic in a new term.
type Leads struct {
	Broker string
	Group  int
}

func (n Leads) write() fields {
	return fields{What: "leads", Target: n.Broker, Size: n.Group}
}

func (Leads) read(f fields) Leads {
	return Leads{Broker: f.Target, Group: f.Size}
}

// Received says that another fault has just taken effect, and how far the repair of a broker had come.
type Received struct {
	Broker string
	Bytes  int // the bytes that the other brokers had sent to it since its links were limited
}

func (n Received) write() fields {
	return fields{What: "received", Target: n.Broker, Size: n.Bytes}
}

func (Received) read(f fields) Received {
	return Received{Broker: f.Target, Bytes: f.Size}
}

// Membership says that a broker is about to join or leave the cluster, or has done so.
type Membership struct {
	What   string // history.NoteChanging, NoteAdded or NoteRemoved
	Broker string
	Voters int // the size of the cluster; during a change, its least size
}

func (n Membership) write() fields {
	return fields{What: n.What, Target: n.Broker, Size: n.Voters}
}

func (Membership) read(f fields) Membership {
	return Membership{What: f.What, Broker: f.Target, Voters: f.Size}
}

// Rebooted says that a new cluster has not formed, so all brokers are killed and started once more.
type Rebooted struct {
	After int64
	Why   string
}

func (n Rebooted) write() fields {
	return fields{What: "rebooted", Defer: n.After, Text: n.Why}
}

func (Rebooted) read(f fields) Rebooted {
	return Rebooted{After: f.Defer, Why: f.Text}
}

// Listed is a directory's answer.
type Listed struct {
	Directory string
	Brokers   string // their names, separated by spaces
	Took      int64  // the time since the request began
}

func (n Listed) write() fields {
	return fields{What: "listed", Target: n.Directory, Text: n.Brokers, Defer: n.Took}
}

func (Listed) read(f fields) Listed {
	return Listed{Directory: f.Target, Brokers: f.Text, Took: f.Defer}
}

// Retention declares the limits beyond which a topic may discard messages. 0 is no limit.
type Retention struct {
	Topic    string
	Age      int64
	Bytes    int
	Messages int
}

func (n Retention) write() fields {
	return fields{What: "retention", Topic: n.Topic, Defer: n.Age, Size: n.Bytes, Held: n.Messages}
}

func (Retention) read(f fields) Retention {
	return Retention{Topic: f.Topic, Age: f.Defer, Bytes: f.Size, Messages: f.Held}
}
