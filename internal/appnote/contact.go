package appnote

// Contact says that a service has exchanged data with a peer or a database's file, or else with a caller.
// It is no line of a history.
type Contact struct {
	Service    string
	Peer, File string
	Wrote      bool
	ReadID     bool   // it has read the id of an input there
	WroteID    []byte // the start of its latest write with such an id, or nil
}
