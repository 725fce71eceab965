package steps

import (
	"path/filepath"
	"regexp"
	"strings"

	"pestle/faults/tracer"
)

// life is one start of an instance. Lives are compared by address.
type life struct{ instance, service string }

// place is what a service reads from or writes to, in a form that all its instances share.
type place struct {
	service string
	medium  tracer.Medium
	name    string // a peer's name or a file's pattern; "" for a caller, or a file whose name varies
}

// call is an event with what the harness knows about it.
type call struct {
	tracer.Event
	life    *life
	place   place
	ids     []string // the inputs that the data or the file's name contains
	novel   bool     // no earlier call has named one of these inputs
	opens   bool     // it is the first write on an outgoing connection
	control bool     // it sets up or ends a TLS session
	shape   shape

	failurePhrases []string // for a write to a peer; see setaside.go
	setsAside      bool
}

// channel identifies a connection or a thread among those of all instances.
type channel struct {
	life *life
	id   uint64
}

func (c *call) connection() channel { return channel{c.life, c.Conn} }
func (c *call) thread() channel     { return channel{c.life, uint64(c.TID)} }

// isHidden reports whether a call writes data of which the harness has seen nothing, as with TLS.
func (c *call) isHidden() bool {
	return c.Op == tracer.Write && c.Size > 0 && len(c.Data) == 0 && !c.control
}

var (
	journalSuffix = regexp.MustCompile(`[-.](journal|wal|shm)$`)
	varyingPart   = regexp.MustCompile(`[0-9a-f-]{8,}|[0-9]+`)
)

// mainFile returns the path of the file that a journal belongs to, or else the path itself.
func mainFile(path string) string { return journalSuffix.ReplaceAllString(path, "") }

// filePattern returns a file's name without the parts that differ between inputs or instances.
func filePattern(path string, ids []string) string {
	name := filepath.Base(mainFile(path))
	for _, id := range ids {
		name = strings.ReplaceAll(name, id, "*")
	}
	return varyingPart.ReplaceAllString(name, "*")
}
