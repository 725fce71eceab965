package reports

// ServiceLog is the log of one container of a Compose project.
type ServiceLog struct {
	Service string
	File    string // its path in the run directory
	Text    string // the whole log or, if that is long, an excerpt
	Whole   bool
}
