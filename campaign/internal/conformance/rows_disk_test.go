package conformance

import (
	"errors"
	"fmt"

	"pestle/faults"
	"pestle/history"
)

// diskRows returns the test cases for disk faults that lose no data.
func diskRows() []Row {
	return []Row{
		{
			Fault: faults.Fault{Kind: faults.DiskFull, Target: one, For: 2 * second},
			// Kill a consumer so that the broker cannot free any journal file.
			Beside: []faults.Fault{{Kind: faults.Kill, Target: ordered, For: 3300 * millisecond, Anchor: faults.Anchor{At: -1500 * millisecond}}},
			Says:   "publishes are refused with E_PUB_FAILED, until there is room again; the broker lives",
			Rest:   3 * second,
			Seen:   full,
		},
		{
			Fault: faults.Fault{Kind: faults.DiskSlow, Target: one, For: 1500 * millisecond, Factor: 30},
			Says:  "acknowledgements take several times as long",
			Rest:  2500 * millisecond,
			Seen: func(r *Run, w Window) error {
				return errors.Join(slower(r, w, 3, both()...), notRestarted(r, w), resumes(r, w, both()...))
			},
		},
		{
			Fault: faults.Fault{Kind: faults.DiskStuck, Target: one, For: second},
			Says:  "nothing is acknowledged, no client is told, and then all goes on",
			Seen:  stalled,
		},
		{
			Fault:  faults.Fault{Kind: faults.DiskReadError, Target: one, For: 3 * second, Rate: 1000},
			Beside: []faults.Fault{{Kind: faults.Kill, Target: ordered, For: 700 * millisecond, Anchor: faults.Anchor{At: -600 * millisecond}}},
			Says:   "what has left the broker's memory is not delivered while it lasts, and is afterwards",
			Rest:   3 * second,
			Seen:   unread,
		},
		{
			Fault: faults.Fault{Kind: faults.DiskWriteShort, Target: one, For: 400 * millisecond, Count: 1},
			Says:  "the broker ends itself and is started again",
			Rest:  3 * second,
			Seen:  exitedAndRecovered,
		},
		{
			Fault: faults.Fault{Kind: faults.FsyncError, Target: one, For: 400 * millisecond, Count: 1},
			Says:  "the broker ends itself and is started again",
			Rest:  3 * second,
			Seen:  exitedAndRecovered,
		},
	}
}

// full checks that publishes are refused once the remaining disk space is used up.
func full(r *Run, w Window) error {
	var errs []error
	for _, p := range both() {
		list := r.sends(p, w.From, w.To)
		if n := answered(list, "E_PUB_FAILED"); n < minActivity {
			errs = append(errs, fmt.Errorf("%s was refused only %d of %d sends with E_PUB_FAILED", p, n, len(list)))
		}
	}
	return errors.Join(append(errs, halted(r, w.To-second/2, w.To, both()...),
		notRestarted(r, w), resumes(r, w, both()...))...)
}

// unread checks that a consumer with a backlog received nothing during the fault and
// resumed afterwards.
func unread(r *Run, w Window) error {
	var errs []error
	began, ok := r.noted(history.NoteConnected, ordered, "", w.From, w.To)
	if !ok {
		return fmt.Errorf("%s, which was away, has not come back while it lasted", ordered)
	}
	if n := r.count(ordered, history.Consume, began.T, w.To); n > 0 {
		errs = append(errs, fmt.Errorf("%s got %d messages", ordered, n))
	}
	if n := r.count(ordered, history.Consume, w.Ended, w.Next); n < minActivity {
		errs = append(errs, fmt.Errorf("%s got only %d messages afterwards", ordered, n))
	}
	return errors.Join(append(errs, notRestarted(r, w))...)
}

// exitedAndRecovered checks that the target exited on its own, restarted and served publishes
// again.
func exitedAndRecovered(r *Run, w Window) error {
	if _, ok := r.noted(history.NoteExited, "", w.Fault.Target, w.Asked, w.Next); !ok {
		return fmt.Errorf("%s did not end itself", w.Fault.Target)
	}
	back, ok := r.noted(history.NoteReady, "", w.Fault.Target, w.Asked, w.Next)
	if !ok {
		return fmt.Errorf("%s is not ready again", w.Fault.Target)
	}
	return works(r, back.T, w.Next, both()...)
}

// bitRotRow returns the test case that corrupts stored data and restarts the broker so that
// it reads that data.
func bitRotRow() Row {
	return Row{
		Fault:  faults.Fault{Kind: faults.BitRot, Target: one, For: 4 * second, Count: 1000},
		Beside: []faults.Fault{killAfter(300 * millisecond)},
		Says:   "a broker that reads its journal again refuses it or loses a part of it; nothing damaged is delivered",
		Seen:   refusedOrLost,
	}
}

// misdirectedRow and lostRow return the test cases for misdirected and lost disk writes.
// Both make the broker read the affected data while the fault is active, because healing
// the fault restores the data.
func misdirectedRow() Row { return spoiltRow(faults.MisdirectedWrite) }

func lostRow() Row { return spoiltRow(faults.LostWrite) }

func spoiltRow(kind faults.Kind) Row {
	return Row{
		Fault:  faults.Fault{Kind: kind, Target: one, For: 4 * second, Rate: 1000},
		Beside: []faults.Fault{{Kind: faults.Kill, Target: ordered, For: 700 * millisecond, Anchor: faults.Anchor{At: 100 * millisecond}}},
		Says:   "a message of that time that has left the broker's memory is not delivered, or the broker ends; nothing damaged is delivered",
		Rest:   3 * second,
		Seen:   damagedWritesUndelivered,
	}
}

// damagedWritesUndelivered checks that messages whose disk writes were damaged are not
// delivered while the fault lasts. It considers the messages written while the consumer was
// down.
func damagedWritesUndelivered(r *Run, w Window) error {
	if _, ended := r.noted(history.NoteExited, "", w.Fault.Target, w.Asked, w.Ended); ended {
		return intact(r)
	}
	back, ok := r.noted(history.NoteConnected, ordered, "", w.From, w.To)
	if !ok {
		return fmt.Errorf("%s, which was away, has not come back while it lasted", ordered)
	}
	sent, written := map[string]bool{}, map[string]bool{}
	for _, e := range r.Events {
		switch {
		case e.Ev == history.Attempt && e.T > w.From:
			sent[e.ID] = true
		case e.Ev == history.Ack && sent[e.ID] && e.T < back.T-second/4: // later messages are still in the broker's cache
			written[e.ID] = true
		case e.Ev == history.Consume && e.Src == ordered && e.T > back.T && e.T < w.To && written[e.ID]:
			return fmt.Errorf("%s got %s of that time at %.3f s", ordered, e.ID, seconds(e.T))
		}
	}
	if n := r.count(ordered, history.Consume, w.Ended, w.Next); n < minActivity {
		return fmt.Errorf("%s got only %d messages afterwards", ordered, n)
	}
	return intact(r)
}

// unsyncedRow returns the test case for power loss on a disk that ignores syncs. The broker
// is killed first, to show that a kill alone loses nothing on that disk.
func unsyncedRow() Row {
	return Row{
		Fault:  faults.Fault{Kind: faults.PowerLoss, Target: one, For: 200 * millisecond},
		Beside: []faults.Fault{killAfter(-1500 * millisecond)},
		Says:   "what was not synced is gone; a kill loses nothing",
		Seen:   refusedOrLost,
	}
}

func killAfter(at int64) faults.Fault {
	return faults.Fault{Kind: faults.Kill, Target: one, For: 100 * millisecond, Anchor: faults.Anchor{At: at}}
}
