package platform

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestRequireWorld(t *testing.T) {
	defer func(was string) { OS = was }(OS)
	for _, c := range []struct{ os, world, want string }{
		{"linux", "process", ""},
		{"linux", "docker", ""},
		{"darwin", "sim", ""},
		{"darwin", "process", "the process world needs Linux, and this is macOS"},
		{"darwin", "docker", ""},
		{"freebsd", "vm", "the vm world needs Linux, and this is freebsd"},
	} {
		OS = c.os
		switch err := RequireWorld(c.world); {
		case c.want == "" && err != nil:
			t.Errorf("%s on %s: %v, want no error", c.world, c.os, err)
		case c.want != "" && (!errors.Is(err, ErrNeedsLinux) || !strings.HasPrefix(err.Error(), c.want)):
			t.Errorf("%s on %s: %v, want %q", c.world, c.os, err, c.want)
		}
	}
}

func TestAwaitNewParent(t *testing.T) {
	ticks := make(chan time.Time, 5)
	for range cap(ticks) {
		ticks <- time.Time{}
	}
	close(ticks)
	parents := []int{42, 42, 1, 1, 1}
	awaitNewParent(42, func() int {
		parent := parents[0]
		parents = parents[1:]
		return parent
	}, ticks)
	if len(ticks) != 2 {
		t.Errorf("returned after %d ticks, want 3: the first with another parent", cap(ticks)-len(ticks))
	}
}
