package steps

import (
	"strings"
	"testing"
)

var excerpts = map[string]string{
	"Q\x00\x00\x00AINSERT INTO orders VALUES ('order-1')" + strings.Repeat(" ", 30): "INSERT INTO orders",
	"*3\r\n$4\r\nXACK\r\n$6\r\norders\r\n$3\r\n1-0\r\n":                             "XACK orders",
	"POST /hooks/hunter HTTP/1.1\r\nAuthorization: Basic hunter":                    "POST /hooks",
	"GET /pay?sig=hunter HTTP/1.1":                                                  "GET /pay",
	"GET / HTTP/1.1\r\nX-Private: hunter":                                           "GET",
	"*2\r\n$4\r\nAUTH\r\n$6\r\nhunter\r\n":                                          "",
	`CONNECT {"pw": "hunter"}`:                                                      "CONNECT",
	"SET api_key hunter":                                                            "SET",
	"SELECT 'a hunter here'":                                                        "SELECT",
}

func TestExcerptLeavesOutValues(t *testing.T) {
	for data, want := range excerpts {
		if got := excerpt([]byte(data)); got != want {
			t.Errorf("excerpt(%q) = %q, want %q", data, got, want)
		}
	}
}

func TestLoginHasNoExcerpt(t *testing.T) {
	steps := newPlayer().learn("", "< mq $; > db+ hunter; > db+ INSERT $")
	if len(steps) != 2 || steps[0].Sample != "" || steps[1].Sample != "INSERT" {
		t.Errorf("learned %+v", steps)
	}
}

func FuzzMessage(f *testing.F) {
	for data := range excerpts {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if text := excerpt(data); len(text) > 80 || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
			t.Errorf("excerpt %q is long or not printable", text)
		}
		if s := shapeOf(data, len(data)); !s.equals(s) || len(decodeBase64(data)) > len(data) {
			t.Errorf("the shape %+v differs from itself, or decoding has added data", s)
		}
	})
}
