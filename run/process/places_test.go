package process

import "testing"

func TestReservedPortIsNotGivenOutAgain(t *testing.T) {
	seen := map[string]bool{}
	for range 3 {
		port, reservation, err := reservePort()
		if err != nil || seen[port] {
			t.Fatalf("port %s after %v: %v", port, seen, err)
		}
		seen[port] = true
		t.Cleanup(func() { reservation.Close() })
	}
}
