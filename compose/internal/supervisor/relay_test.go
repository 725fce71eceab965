package supervisor

import (
	"io"
	"strings"
	"testing"
	"time"
)

func TestOutputThatIsStillInThePipeIsPassedOn(t *testing.T) {
	var got strings.Builder
	r, err := startRelay(&got)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.pipe.SetReadDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	<-r.copied
	const want = "the last record\n"
	if _, err := io.WriteString(r.input, want); err != nil {
		t.Fatal(err)
	}
	r.finish()
	if got.String() != want {
		t.Errorf("got %q, want %q", got.String(), want)
	}
}
