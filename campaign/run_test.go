package campaign

import (
	"errors"
	"testing"
)

// Joined errors are formatted on one line, because reports show a harness error on one
// line.
func TestAHarnessErrorIsOneLine(t *testing.T) {
	err := errors.Join(errors.New("start broker-1: no such image"), errors.New("remove the network: it is in use"))
	if got, want := oneLine(err), "start broker-1: no such image; remove the network: it is in use"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
