//go:build linux

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

const notFound = "NOT_FOUND"

// session is one client's connection. It watches only the tube that it named last.
type session struct {
	queue              *queue
	in                 *bufio.Reader
	out                io.Writer
	maxBody            int
	used, watched      string
	changed            bool // the present request has changed the queue
	reserved, released *job // the job that the present request has done that to, or nil

	// The queue's lock guards these.
	closed  bool
	heardAt time.Time
}

func newSession(q *queue, conn io.ReadWriter, maxBody int) *session {
	return &session{queue: q, in: bufio.NewReader(conn), out: conn, maxBody: maxBody, used: "default", watched: "default"}
}

// request is a command with its arguments.
type request struct {
	verb, name string
	numbers    [4]uint64 // the arguments that are numbers, in their places
	body       []byte
}

// run answers requests until the connection ends. An error means that the journal has failed.
func (s *session) run() error {
	defer func() {
		s.queue.Lock()
		defer s.queue.Unlock()
		s.closed = true
	}()
	for {
		r, ok := s.read()
		if !ok {
			return nil
		}
		s.changed, s.reserved, s.released = false, nil, nil
		answer := s.answer(r)
		var err error
		if s.changed {
			err = s.queue.journal.commit()
		}
		switch {
		case errors.Is(err, errUnsaved) && r.verb == "put": // the job may still be saved, so its outcome is unknown
			return nil
		case errors.Is(err, errUnsaved):
			s.strandReleased()
			answer = "INTERNAL_ERROR"
		case err != nil:
			return err
		}
		if _, err := io.WriteString(s.out, answer+"\r\n"); err != nil { // the next read ends the session
			s.dropUnsent()
		}
	}
}

// strandReleased forgets the job whose release could not be written, until the next start.
func (s *session) strandReleased() {
	s.queue.Lock()
	defer s.queue.Unlock()
	if s.released != nil {
		s.released.stranded = true
	}
}

// read returns the next request. It reports false if the connection has ended or cannot go on.
func (s *session) read() (r request, ok bool) {
	line, err := s.in.ReadSlice('\n')
	words := strings.Fields(string(line))
	if err != nil || len(words) == 0 || len(words) > 1+len(r.numbers) {
		return r, false
	}
	r.verb, r.name = words[0], words[len(words)-1]
	for i, word := range words[1:] {
		r.numbers[i], _ = strconv.ParseUint(word, 10, 32) // a tube's name is no number
	}
	if r.verb != "put" {
		return r, true
	}
	size := r.numbers[3]
	if size > uint64(s.maxBody) {
		return r, false
	}
	r.body = make([]byte, size+uint64(len("\r\n")))
	_, err = io.ReadFull(s.in, r.body)
	r.body = r.body[:size]
	return r, err == nil
}

func seconds(n uint64) time.Duration { return time.Duration(n) * time.Second }

func document(lines ...string) string {
	text := "---\n" + strings.Join(lines, "")
	return fmt.Sprintf("OK %d\r\n%s", len(text), text)
}

func (s *session) answer(r request) string {
	q := s.queue
	q.Lock()
	defer q.Unlock()
	s.heardAt = q.now()
	switch r.verb {
	case "use":
		s.used = r.name
		return "USING " + r.name
	case "watch":
		s.watched = r.name
		q.join(r.name, s)
		return "WATCHING 1"
	case "ignore":
		return "WATCHING 1"
	case "put":
		s.changed = true
		return fmt.Sprint("INSERTED ", q.put(s.used, r.body, seconds(r.numbers[1]), seconds(r.numbers[2])))
	case "reserve-with-timeout":
		if j := s.awaitJob(); j != nil {
			s.reserved = j
			return fmt.Sprintf("RESERVED %d %d\r\n%s", j.ID, len(j.Body), j.Body)
		}
		return "TIMED_OUT"
	case "stats":
		return document("version: tiny\n", "draining: false\n")
	case "stats-tube": // Pestle needs only the sum
		return document(fmt.Sprintln("current-jobs-ready:", len(q.tubes[r.name])), "current-jobs-reserved: 0\n", "current-jobs-delayed: 0\n", "current-jobs-buried: 0\n")
	case "list-tubes":
		var lines []string
		for _, name := range slices.Sorted(maps.Keys(q.tubes)) {
			lines = append(lines, "- "+name+"\n")
		}
		return document(lines...)
	case "stats-job", "delete", "release", "touch":
		return s.answerForJob(r)
	}
	return "UNKNOWN_COMMAND"
}

func (s *session) answerForJob(r request) string {
	q := s.queue
	j := q.jobs[r.numbers[0]]
	if j == nil {
		return notFound
	}
	switch holder := q.holderOf(j); {
	case r.verb == "stats-job":
		return document(fmt.Sprintln("reserves:", j.reserves))
	case holder != s:
		return notFound
	case r.verb == "touch":
		j.expires = q.now().Add(j.Lease)
		return "TOUCHED"
	case r.verb == "release":
		s.changed, s.released = true, j
		q.change(record{ID: j.ID, Due: q.now().Add(seconds(r.numbers[2]))})
		return "RELEASED"
	}
	s.changed = true
	q.change(record{ID: j.ID, Deleted: true})
	return "DELETED"
}
