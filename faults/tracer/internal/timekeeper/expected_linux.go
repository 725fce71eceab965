//go:build amd64 || arm64

package timekeeper

import "slices"

// This file keeps the clock from jumping while a follower that the harness expects is absent.

// joinWithin is the real time after which a follower that has not joined is taken to be untraceable.
const joinWithin = 60 * second

// expectation is what the leader knows of a follower that the harness has started.
type expectation struct {
	count  int   // the requests that have not been dismissed; two starts may overlap
	joinBy int64 // the machine's time by which it must join, or never if it has
}

// readName returns the name in the buffer of a request.
func (p *process) readName(args Arguments) string {
	const longestName = 1 << 10
	name := make([]byte, min(args[3], longestName))
	p.read(args[2], name) // the buffer is the caller's own
	return string(name)
}

// expect adds 1 or -1 to the number of requests for a follower.
func (l *leader) expect(name string, change int) {
	e := l.expected[name]
	if e == nil {
		e = &expectation{joinBy: realNow() + joinWithin}
		l.expected[name] = e
	}
	e.count += change
	if e.count <= 0 {
		delete(l.expected, name)
	}
}

func (l *leader) noteJoined(name string) {
	if e := l.expected[name]; e != nil {
		e.joinBy = never
	}
}

// findAbsent returns the name of an expected follower that is no member, or "".
func (l *leader) findAbsent() string {
	for name, e := range l.expected {
		if slices.ContainsFunc(l.members, func(m *member) bool { return m.name == name }) {
			continue
		}
		if realNow() > e.joinBy {
			l.stop("the tracer of " + name + " cannot reach the run's clock")
		}
		return name
	}
	return ""
}
