package server

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestOutputKeepsItsOrderHoweverMuchASocketAccepts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var out output
	var want, got []byte
	for i := range 3 * maxParts {
		part := bytes.Repeat([]byte{byte(i)}, 1+random.IntN(50))
		out.add(part, random.IntN(2) == 0)
		want = append(want, part...)
	}
	if n := len(out.first(len(want))); n != maxParts {
		t.Errorf("a write has %d buffers, want %d", n, maxParts)
	}
	for !out.empty() && len(got) <= len(want) {
		limit := 1 + random.IntN(200)
		offered := bytes.Join(out.first(limit), nil)
		if len(offered) != min(limit, len(want)-len(got)) {
			t.Fatalf("got %d bytes with a limit of %d", len(offered), limit)
		}
		accepted := random.IntN(len(offered) + 1)
		got = append(got, offered[:accepted]...)
		out.remove(accepted)
	}
	if !bytes.Equal(got, want) {
		t.Error("the bytes differ")
	}
}
