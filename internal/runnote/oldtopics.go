package runnote

// This file has the notes about the side topics of release 0.3.0, which nothing writes any more.

// SideChannel says that a channel was created.
type SideChannel struct {
	Settings string // pairs of the form name=number
	Took     int64  // the time since the request was first sent
}

func (SideChannel) read(f fields) SideChannel {
	return SideChannel{Settings: f.Text, Took: f.Defer}
}

// SideSought says that a channel was moved to the earliest stored message.
type SideSought struct {
	Retention int64 // the time for which the topic retains messages
}

func (SideSought) read(f fields) SideSought {
	return SideSought{Retention: f.Defer}
}

// SideCounted is the final count of a channel's messages.
type SideCounted struct {
	After      int64 // the time since the last publish and fault
	Unfinished int
	Expired    int
}

func (SideCounted) read(f fields) SideCounted {
	return SideCounted{After: f.Defer, Unfinished: f.Size, Expired: f.Held}
}
