package checker

import "pestle/history"

// A message's ID is its key in the log. If a retry stores a second copy, compaction removes the
// first, and a consumer that is behind skips its offset. no-data-loss still requires one copy.

// recordResend notes a repeated attempt to publish a message.
func (r *run) recordResend(e *history.Event) {
	if !r.cfg.Compacted || r.cfg.Idempotent {
		return
	}
	if r.resentAt == nil {
		r.resentAt = map[uint32]int64{}
	}
	if _, known := r.resentAt[idPrint(e.ID)]; !known {
		r.resentAt[idPrint(e.ID)] = e.T
	}
}

// mayBeReplaced reports whether compaction may have removed the known message at an offset by the
// given time.
func (r *run) mayBeReplaced(l *log, offset uint64, at int64) bool {
	since, resent := r.resentAt[l.holds[offset/blockSize][offset%blockSize]]
	return resent && since <= at
}
