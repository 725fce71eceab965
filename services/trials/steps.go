package trials

import (
	"path"
	"slices"
	"strconv"

	"pestle/internal/appnote"
)

// stepList holds the steps of an input, in order.
type stepList []step

// step is one write that an input causes.
type step struct {
	number             int
	key, service, name string
	verb               string // the first word of its data, or ""
	medium             appnote.Medium
	child              bool
	hidden             bool // its data does not show the input
	continues          bool // the thread of its service's previous step makes it
	sameCall           bool // it follows that step on one connection, with no read between them
	inert              bool // it seems to change nothing that outlasts a crash
	inTransaction      bool // it comes between a BEGIN and its end
}

// peer returns the key of the peer or file that a step writes to.
func (s step) peer() string { return path.Base(path.Dir(path.Dir(s.key))) }

// of returns the steps of one service.
func (l stepList) of(service string) []step {
	return slices.DeleteFunc(slices.Clone(l), func(s step) bool { return s.service != service })
}

// place says where a step is, such as "after the write to PostgreSQL and before the write to Redis".
func (l stepList) place(s step) string {
	own := l.of(s.service)
	if i := slices.Index(own, s); i > 0 {
		return "after " + l.nameOf(own[i-1]) + " and before " + l.nameOf(s)
	}
	return "before " + l.nameOf(s)
}

// nameOf returns a step's name, with its number if its service has several of that name.
func (l stepList) nameOf(s step) string {
	if slices.ContainsFunc(l.of(s.service), func(other step) bool { return other != s && other.name == s.name }) {
		return s.name + " (step " + strconv.Itoa(s.number) + ")"
	}
	return s.name
}
