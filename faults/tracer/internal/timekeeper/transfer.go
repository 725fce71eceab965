package timekeeper

// Transfer is a read or a change by the service under test.
type Transfer struct {
	Target string // the peer's address or the file's path, or ""
	Sends  bool   // the data leaves the process
	Data   []byte // the first bytes; the keeper does not retain them
}
