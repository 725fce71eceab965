package trials

import (
	"path"
	"slices"
	"strings"

	"pestle/internal/appnote"
)

// This file guesses at which steps a fault would show the same as at another.

// inertVerbs are the first words of the requests that usually only read, or prepare a connection.
//
//det:table never written
var inertVerbs = []string{"BEGIN", "GET", "HEAD", "PING", "ROLLBACK", "SELECT", "SHOW", "SUBSCRIBE", "UNSUBSCRIBE"}

// isInert guesses whether a crash before a step leaves the same state as a crash after it. A wrong guess
// only makes a trial optional.
func isInert(s appnote.Step) bool {
	opensConnection := path.Base(path.Dir(s.Key)) == "open" && s.Medium != appnote.HTTPRequest
	isLog := s.Medium == appnote.FileData && strings.HasSuffix(s.Name, ".log")
	return slices.Contains(inertVerbs, verbOf(s.Sample)) || opensConnection || isLog
}

func verbOf(sample string) string {
	verb, _, _ := strings.Cut(sample, " ")
	return strings.ToUpper(verb)
}

// markTransaction is called for each new step. If that ends a transaction, the steps within are inert.
func (l stepList) markTransaction() {
	end := l[len(l)-1]
	if end.verb != "COMMIT" && end.verb != "ROLLBACK" {
		return
	}
	var within []int
	for i, s := range slices.Backward(l[:len(l)-1]) {
		switch {
		case !samePeer(s, end):
		case s.verb == "COMMIT" || s.verb == "ROLLBACK":
			return
		case s.verb == "BEGIN":
			for _, inner := range within {
				l[inner].inert = true
				l[inner].inTransaction = true
			}
			return
		default:
			within = append(within, i)
		}
	}
}

// requests groups the steps that share their failed calls and holds. standard.only may name a fault at
// any step.
func (tc *tracer) requests() (list [][]step) {
	merges := tc.plan.Standard.Only == ""
	latest := map[string]int{} // by service, the index of its latest request
	for _, s := range tc.steps {
		if merges && s.sameCall && s.medium != appnote.HTTPRequest {
			i := latest[s.service]
			list[i] = append(list[i], s)
			continue
		}
		latest[s.service] = len(list)
		list = append(list, []step{s})
	}
	return list
}

// isFirst reports whether no earlier step is in the same group as s.
func (l stepList) isFirst(s step, together func(a, b step) bool) bool {
	return !slices.ContainsFunc(l[:s.number-1], func(other step) bool { return together(s, other) })
}

// isLast reports whether no later step is in the same group as s.
func (l stepList) isLast(s step, together func(a, b step) bool) bool {
	return !slices.ContainsFunc(l[s.number:], func(other step) bool { return together(s, other) })
}

func sameService(a, b step) bool { return a.service == b.service }

// samePeer reports whether two steps are writes of one program to one peer or file. Each HTTP request
// stands alone, because any of them may be the one that must not be repeated.
func samePeer(a, b step) bool {
	return sameService(a, b) && a.peer() == b.peer() && a.medium == b.medium && a.medium != appnote.HTTPRequest
}
