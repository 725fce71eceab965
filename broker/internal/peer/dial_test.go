package peer

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"
)

// namedLink returns a link whose name lookups are answered by the given function.
func namedLink(t *testing.T, open time.Duration, lookup func(context.Context, string) ([]string, error)) *link {
	t.Helper()
	a := start(t, 1, "", func(l *limits) { l.open = open })
	a.mu.Lock()
	defer a.mu.Unlock()
	l := newLink(a.Transport, 2, "peer.example:1")
	l.lookup = lookup
	return l
}

func TestDialTimeoutExcludesTheNameLookup(t *testing.T) {
	_, port, _ := net.SplitHostPort(start(t, 2, "", nil).address)
	const open = 5 * time.Second
	l := namedLink(t, open, func(ctx context.Context, _ string) ([]string, error) {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= open {
			return nil, context.DeadlineExceeded // simulate a name server that needs more time than the deadline allows
		}
		return []string{"127.0.0.1"}, nil
	})
	sock, err := l.dial("peer.example:" + port)
	if err != nil {
		t.Fatal(err)
	}
	sock.Close()
}

func TestPreviousAddressesAreUsedWhileTheNameServerIsUnreachable(t *testing.T) {
	answers := make(chan lookupResult, 1)
	l := namedLink(t, 0, func(context.Context, string) ([]string, error) {
		r := <-answers
		return r.addresses, r.err
	})
	first, second := []string{"127.0.0.1"}, []string{"127.0.0.2"}
	for _, c := range []struct {
		name   string
		answer *lookupResult
		want   []string
	}{
		{"first answer", &lookupResult{addresses: first}, first},
		{"no answer", nil, first},
		{"late answer", &lookupResult{addresses: second}, second},
		{"timeout", &lookupResult{err: &net.DNSError{IsTimeout: true}}, second},
		{"name removed", &lookupResult{err: &net.DNSError{IsNotFound: true}}, nil},
	} {
		l.limits.open = time.Nanosecond
		if c.answer != nil {
			l.limits.open = patience
			answers <- *c.answer
		}
		if got, err := l.resolve("peer.example"); !slices.Equal(got, c.want) || (err != nil) != (c.want == nil) {
			t.Fatalf("%s: got %v, %v; want %v", c.name, got, err, c.want)
		}
	}
}

func TestWorkingLinkIsKeptWhenThePeerConnects(t *testing.T) {
	a, b := start(t, 1, "", nil), start(t, 2, "", nil)
	a.connect(t, b)
	b.connect(t, a)
	a.tell(b, "after")
	b.skipTo(t, "after")
	if n := a.stats(2).Connects; n != 1 {
		t.Errorf("node 1 connected %d times, want 1", n)
	}
}
