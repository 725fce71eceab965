package peer

import (
	"io"
	"testing"
	"time"
)

func TestIdleConnectionsDoNotKeepPeersOut(t *testing.T) {
	a, b := start(t, 1, "", nil), start(t, 2, "", nil)
	oldest := dial(t, b)
	for range 2 * maxHandshakes {
		dial(t, b)
	}
	a.connect(t, b)
	if err := oldest.SetDeadline(time.Now().Add(helloTimeout / 2)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(oldest); err != nil {
		t.Errorf("the oldest idle connection was not closed: %v", err)
	}
}
