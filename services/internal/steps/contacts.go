package steps

import (
	"slices"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// Contacts sums up with whom each service has exchanged data since BeginSample, in the order of
// the first exchanges. It leaves out files that are no databases.
func (w *Watcher) Contacts() (list []appnote.Contact) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.recording == nil {
		return nil
	}
	for _, c := range w.recording.calls {
		found := appnote.Contact{Service: c.life.service}
		switch {
		case c.Medium == tracer.Outgoing:
			found.Peer = c.place.name
		case c.Medium == tracer.File && c.Paged:
			found.File = mainFile(c.Target)
		case c.Medium != tracer.Incoming:
			continue
		}
		i := slices.IndexFunc(list, func(x appnote.Contact) bool {
			return x.Service == found.Service && x.Peer == found.Peer && x.File == found.File
		})
		if i < 0 {
			i = len(list)
			list = append(list, found)
		}
		named := len(c.ids) > 0
		switch {
		case c.Op == tracer.Read:
			list[i].ReadID = list[i].ReadID || named
		case c.Op == tracer.Write:
			list[i].Wrote = true
			if named {
				list[i].WroteID = c.Data
			}
		}
	}
	return list
}
