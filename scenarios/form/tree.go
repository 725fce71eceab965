//det:ring0

package form

// Spans of time, in nanoseconds.
const (
	Microsecond = int64(1_000)
	Millisecond = 1000 * Microsecond
	Second      = 1000 * Millisecond
	Minute      = 60 * Second
	Hour        = 60 * Minute
)

// The longest words, in bytes.
const (
	MaxName = 64   // of a scenario, topic or channel: NSQ's limit
	MaxFlag = 256  // one flag of a program
	MaxWord = 4096 // a program or one argument of it
)

// Limits of one YAML document. docs/file-formats.md lists them.
const (
	maxDepth       = 16      // nested lists and mappings; more than any key needs
	maxValues      = 100_000 // keys, values and items, after aliases are expanded
	maxText        = 4 << 20 // bytes of keys and values, after aliases are expanded
	maxPunctuation = 60_000  // see source.checkPunctuation
)

// extensionPrefix starts the top-level keys that are ignored. They are a place to
// define anchors.
const extensionPrefix = "x-"

// Node is the part of YAML that files are made of: scalars as they are written,
// lists, and mappings with their keys in order.
type Node struct {
	kind   nodeKind
	text   string // scalar
	quoted bool   // scalar: surely a text, never a number
	number bool   // scalar: YAML reads a number or another non-text in it
	keys   []entry
	items  []*Node
	where  string // file:line:column, or the --set it comes from

	hasAnchor bool // the node or one inside it defines an anchor
	lines     Span // mapping: its first and last line; those of the alias if it is one
}

type nodeKind uint8

const (
	scalar nodeKind = iota
	mapping
	sequence
	null // an empty value, ~ or null
)

// entry is one key of a mapping.
type entry struct {
	name  string
	where string
	value *Node
}
