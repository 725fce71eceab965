//go:build linux

package main

import (
	"bufio"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func start(t *testing.T, dir string, d defect) *queue {
	j, records, err := openJournal(dir, d)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { j.file.Close() })
	return newQueue(j, records, d)
}

// converse sends requests on a connection of their own, which then ends, and returns the answers.
func converse(t *testing.T, q *queue, requests string) string {
	var answers bytes.Buffer
	conn := struct {
		io.Reader
		io.Writer
	}{strings.NewReader(requests), &answers}
	if err := newSession(q, conn, 100).run(); err != nil {
		t.Fatal(err)
	}
	return answers.String()
}

const (
	putTwo  = "put 0 0 5 3\r\none\r\nput 0 0 5 3\r\ntwo\r\n"
	reserve = "reserve-with-timeout 0\r\n"
	first   = "RESERVED 1 3\r\none\r\n"
	second  = "RESERVED 2 3\r\ntwo\r\n"
	nothing = "TIMED_OUT\r\n"
)

func TestWhatIsDeliveredAfterARestart(t *testing.T) {
	for d, want := range map[defect]string{sound: second, keepsInMemory: nothing, forgetsFinishes: first, stallsAtRestart: nothing, rewritesInPlace: second, logsAndIgnores: second} {
		dir := t.TempDir()
		converse(t, start(t, dir, d), putTwo+reserve+"delete 1\r\n")
		if got := converse(t, start(t, dir, d), reserve); got != want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestWhatIsDeliveredAfterAConsumerHasGone(t *testing.T) {
	for d, want := range map[defect]string{sound: first, keepsAbandoned: second, awaitsReturn: second} {
		q := start(t, t.TempDir(), d)
		converse(t, q, putTwo+reserve)
		if got := converse(t, q, reserve); got != want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestWhatIsDeliveredAfterALease(t *testing.T) {
	for d, want := range map[defect]string{sound: first, endlessLeases: second} {
		q := start(t, t.TempDir(), d)
		converse(t, q, putTwo)
		q.reserve("default", &session{})
		q.now = func() time.Time { return time.Now().Add(time.Minute) }
		if got := converse(t, q, reserve); got != want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestAReturningConsumerFreesWhatItHeld(t *testing.T) {
	q := start(t, t.TempDir(), awaitsReturn)
	converse(t, q, putTwo+reserve)
	if got, want := converse(t, q, "watch default\r\n"+reserve), "WATCHING 1\r\n"+first; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhatIsDeliveredAfterAGracefulStop(t *testing.T) {
	for d, want := range map[defect]string{sound: first, stopDropsHeld: second} {
		dir := t.TempDir()
		q := start(t, dir, d)
		q.now = func() time.Time { return time.Time{} }
		converse(t, q, putTwo)
		q.reserve("default", &session{})
		if err := q.shutDown(); err != nil {
			t.Fatal(err)
		}
		if got := converse(t, start(t, dir, d), reserve); got != want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestWhichDelayedMessagesSurviveARestart(t *testing.T) {
	const deferred, requeued = "put 0 9 5 3\r\none\r\nput 0 0 5 3\r\ntwo\r\n", putTwo + reserve + "release 1 0 9\r\n"
	for d, want := range map[defect]string{sound: first, delaysInMemory: second} {
		for _, requests := range []string{deferred, requeued} {
			dir := t.TempDir()
			q := start(t, dir, d)
			q.now = func() time.Time { return time.Time{} } // so the delay is over after the restart
			converse(t, q, requests)
			if got := converse(t, start(t, dir, d), reserve); got != want {
				t.Errorf("%q after %q: got %q, want %q", d, requests, got, want)
			}
		}
	}
}

func TestWhatIsDeliveredAfterAFailedWrite(t *testing.T) {
	for _, c := range []struct {
		defect         defect
		requests, want string
	}{
		{savesLater, "put 0 0 5 3\r\none\r\n", nothing},
		{savesLater, putTwo, first},
	} {
		dir := t.TempDir()
		q := start(t, dir, c.defect)
		q.journal.file.Close() // so that writes to this segment fail
		converse(t, q, c.requests)
		if got := converse(t, start(t, dir, sound), reserve); got != c.want {
			t.Errorf("%q after %q: got %q, want %q", c.defect, c.requests, got, c.want)
		}
	}
}

func TestOnlyADefectRefusesATornTail(t *testing.T) {
	dir := t.TempDir()
	q := start(t, dir, sound)
	converse(t, q, putTwo)
	if err := os.Truncate(filepath.Join(dir, "segment.000001"), int64(q.journal.size-5)); err != nil {
		t.Fatal(err)
	}
	if got, want := converse(t, start(t, dir, sound), reserve+reserve), first+nothing; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if _, _, err := openJournal(dir, refusesTornTail); err == nil {
		t.Error("the defective broker starts")
	}
}

func FuzzSegment(f *testing.F) {
	f.Add(record{ID: 1, Tube: "t", Body: []byte("x")}.encode())
	f.Add([]byte("\x00\x0000000000 {}\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		records, _ := decodeSegment(data)
		for _, r := range records {
			if !bytes.Contains(data, r.encode()) {
				t.Errorf("the segment does not have %+v", r)
			}
		}
	})
}

func FuzzSession(f *testing.F) {
	f.Add(putTwo + reserve + "touch 1\r\nrelease 1 0 1\r\nlist-tubes\r\n")
	f.Add("put 0 0 0 99999999999\r\n")
	f.Fuzz(func(t *testing.T, requests string) {
		answers := converse(t, start(t, t.TempDir(), keepsInMemory), requests)
		if answers != "" && !strings.HasSuffix(answers, "\r\n") {
			t.Errorf("the last answer is cut off: %q", answers)
		}
	})
}

func TestABigRecordAfterARestart(t *testing.T) {
	for d, want := range map[defect]bool{sound: true, skipsBigRecord: false} {
		dir := t.TempDir()
		q := start(t, dir, d)
		q.put("default", make([]byte, bigRecord+1), 0, time.Minute)
		converse(t, q, putTwo)
		if _, kept := start(t, dir, d).jobs[1]; kept != want {
			t.Errorf("%q: the big job is kept: %t", d, kept)
		}
	}
}

func TestALongBacklog(t *testing.T) {
	for d, want := range map[defect]int{sound: longBacklog + 1, capsBacklog: longBacklog} {
		q := start(t, t.TempDir(), d)
		for range longBacklog + 1 {
			q.put("default", nil, 0, time.Minute)
		}
		if got := len(q.tubes["default"]); got != want {
			t.Errorf("%q: %d jobs wait, want %d", d, got, want)
		}
	}
}

func TestWhatIsDeliveredAfterASendHasFailed(t *testing.T) {
	for d, want := range map[defect]string{sound: first, dropsUnsent: second} {
		q := start(t, t.TempDir(), d)
		converse(t, q, putTwo)
		reader, broken := io.Pipe()
		if err := reader.Close(); err != nil {
			t.Fatal(err)
		}
		s := &session{queue: q, in: bufio.NewReader(strings.NewReader(reserve)), out: broken, watched: "default"}
		if err := s.run(); err != nil {
			t.Fatal(err)
		}
		if got := converse(t, q, reserve); got != want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestWhatIsDeliveredBesideAHalfOpenConnection(t *testing.T) {
	for d, want := range map[defect]string{sound: first, locksOutGhost: nothing} {
		q := start(t, t.TempDir(), d)
		converse(t, q, putTwo)
		q.join("default", &session{heardAt: time.Now().Add(-time.Minute)})
		if got := converse(t, q, "watch default\r\n"+reserve); got != "WATCHING 1\r\n"+want {
			t.Errorf("%q: got %q, want %q", d, got, want)
		}
	}
}

func TestAFailedReleaseStrandsItsJobUntilARestart(t *testing.T) {
	dir := t.TempDir()
	q := start(t, dir, strandsRequeued)
	converse(t, q, putTwo)
	q.journal.file.Close()
	if got, want := converse(t, q, reserve+"release 1 0 0\r\n"+reserve+"delete 2\r\n"), first+"INTERNAL_ERROR\r\n"+second+"DELETED\r\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := converse(t, start(t, dir, strandsRequeued), reserve); got != first {
		t.Errorf("after a restart: got %q, want %q", got, first)
	}
}
