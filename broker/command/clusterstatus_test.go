package command

import (
	"testing"

	"pestle/broker/server"
)

func TestStatusNotesANodeThatCatchesUp(t *testing.T) {
	for pending, want := range map[uint64]string{0: "", 250: "catching up (up to 250 messages left)"} {
		if got := notes(&server.ClusterStatus{Node: 1}, server.MemberStatus{ID: 2, Pending: pending}); got != want {
			t.Errorf("with %d pending messages, the note is %q, want %q", pending, got, want)
		}
	}
}
