package setaside

// Location is a place that holds an input. It has the fields of systems.Location, which documents them.
// Either converts to the other.
type Location struct {
	Input, Where   string
	Queued, Failed bool
	Name, Record   string
	InQueue        bool
}
