package storage

import "pestle/broker/internal/waits"

// ReportWaits reports what the Writer is waiting for.
func (w *Writer) ReportWaits(report func(waits.Wait)) {
	if w.syncing != 0 {
		report(waits.Local("a sync", w, w.syncing))
	}
	if w.creating != 0 {
		creation := waits.Local("the creation of a journal file", w, w.creating)
		creation.IsCreation = true
		report(creation)
	}
	if w.Why != "" || w.blockedSince != 0 {
		report(waits.ForRoom("its next journal file", w, w.Current().Seq))
	}
	if len(w.reads) > 0 {
		oldest := ^uint64(0)
		//det:orderfree a minimum
		for token := range w.reads {
			oldest = min(oldest, token)
		}
		report(waits.Local("a read from the journal", w, oldest))
	}
}
