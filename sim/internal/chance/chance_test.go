package chance

import (
	"bytes"
	"crypto/rand"
	"testing"
	"testing/iotest"
)

// crypto/rand reads from the reader given to Lend until done is called.
func TestLend(t *testing.T) {
	system := rand.Reader
	done, err := Lend(bytes.NewReader([]byte("abcd")))
	if err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 4)
	if _, err := rand.Read(got); err != nil || string(got) != "abcd" {
		t.Errorf("drawn %q, %v", got, err)
	}
	done()
	if rand.Reader != system {
		t.Error("the system's chance is not back")
	}
}

// A second Lend blocks until the first one is done.
func TestLendOnce(t *testing.T) {
	first, err := Lend(constantReader(1))
	if err != nil {
		t.Fatal(err)
	}
	second := make(chan byte)
	go func() {
		done, err := Lend(constantReader(2))
		if err != nil {
			t.Error(err)
			close(second)
			return
		}
		var b [1]byte
		_, _ = rand.Read(b[:])
		done() // before the test ends, because the next test replaces the reader too
		second <- b[0]
	}()
	var b [1]byte
	_, _ = rand.Read(b[:])
	if b[0] != 1 {
		t.Errorf("drawn %d, want 1", b[0])
	}
	first()
	if got := <-second; got != 2 {
		t.Errorf("then drawn %d, want 2", got)
	}
}

// The Raft library's election timeout depends only on crypto/rand: each byte value gives
// its own number of ticks.
func TestLibraryDraws(t *testing.T) {
	system := rand.Reader
	defer func() { rand.Reader = system }()
	for drawn := range byte(electionTick) {
		rand.Reader = constantReader(drawn)
		if got, err := ticksToCampaign(); err != nil || got != electionTick+int(drawn) {
			t.Errorf("with %d drawn: %d ticks, %v", drawn, got, err)
		}
	}
	// The election timeout is the same if the random source returns one byte per Read.
	rand.Reader = iotest.OneByteReader(constantReader(3))
	if got, err := ticksToCampaign(); err != nil || got != electionTick+3 {
		t.Errorf("byte by byte: %d ticks, %v", got, err)
	}
}
