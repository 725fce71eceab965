package cases

import (
	"fmt"
	"os"
	"strings"
)

// Table is the part of a Markdown file between the lines <!-- NAME: begin --> and <!-- NAME: end -->.
type Table struct{ File, Name string }

func (t Table) markers() (begin, end string) {
	return "<!-- " + t.Name + ": begin -->\n", "<!-- " + t.Name + ": end -->\n"
}

// Create writes a new file that has only the table.
func (t Table) Create(table string) error {
	begin, end := t.markers()
	return os.WriteFile(t.File, []byte(begin+table+end), 0o644)
}

// Update replaces the table with what change makes of it, and keeps the rest of the file.
func (t Table) Update(change func(old string) string) error {
	text, err := os.ReadFile(t.File)
	if err != nil {
		return err
	}
	begin, end := t.markers()
	before, rest, _ := strings.Cut(string(text), begin)
	old, after, found := strings.Cut(rest, end)
	if !found {
		return fmt.Errorf("%s has no markers for the table; add the lines %q and %q", t.File, strings.TrimSpace(begin), strings.TrimSpace(end))
	}
	return os.WriteFile(t.File, []byte(before+begin+change(old)+end+after), 0o644)
}
