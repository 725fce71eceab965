package generator

import (
	"bytes"
	"testing"
)

func TestOnlyAnIntactBodyHasANumber(t *testing.T) {
	m := message{number: 12, size: 9, failures: forever}
	if got := parseBody(m.body()); got != m {
		t.Fatalf("got %+v, want %+v", got, m)
	}
	for i := range m.body() {
		body := m.body()
		if body[i] ^= 1; parseBody(body).number != 0 || parseBody(body[:i]).number != 0 {
			t.Errorf("%q or its first %d bytes count as a message", body, i)
		}
	}
}

func FuzzParseBody(f *testing.F) {
	f.Add(message{number: 3, size: 4}.body())
	f.Fuzz(func(t *testing.T, body []byte) {
		if m := parseBody(body); m != (message{}) && !bytes.Equal(m.body(), body) {
			t.Errorf("%q was read as %+v", body, m)
		}
	})
}
