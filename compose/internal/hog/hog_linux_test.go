package hog

import "testing"

func TestAVictimIsUnharmedUntilItIsSentSIGKILL(t *testing.T) {
	for status, want := range map[string]bool{
		"Name:\tx\nShdPnd:\t0000000000000000\nSigBlk:\t0000000000000100\n": true,
		"Name:\tx\nShdPnd:\t0000000000004000\n":                            true,
		"Name:\tx\nShdPnd:\t0000000000004100\n":                            false,
		"":                                                                 false,
	} {
		if got := isUnharmed(status); got != want {
			t.Errorf("%q: got %t", status, got)
		}
	}
}
