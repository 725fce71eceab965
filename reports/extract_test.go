package reports

import "testing"

// An Extract keeps only the events of the first few messages, those of messages named in
// the verdict, and the last event.
func TestExtractDoesNotGrowWithMessages(t *testing.T) {
	s := failing()
	x := s.extract()
	named, held := NewExtract(s.plan, s.verdict).keptIDs, map[string]bool{}
	for _, e := range x.Lines {
		if e.ID != "" {
			held[e.ID] = true
		}
	}
	last := s.events[len(s.events)-1]
	delete(held, last.ID)
	if len(named) == 0 || len(held) < len(named) || len(held) > len(named)+few+1 || x.Totals.Messages < 1000 {
		t.Errorf("of %d messages %d are held, and %d are named", x.Totals.Messages, len(held), len(named))
	}
	if got := x.Lines[len(x.Lines)-1]; got != last {
		t.Errorf("the last line is %v, want %v", got, last)
	}
}
