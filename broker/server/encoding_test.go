package server

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, text) // it writes to memory
	_ = w.Close()
	return b.String()
}

// callWithHeader passes a request with one header to the server's handler.
func (b *broker) callWithHeader(method, path, body, header, value string) (int, string) {
	r, w := httptest.NewRequest(method, b.url(path), strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set(header, value)
	b.http.Handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

func TestContentEncodingOfABatch(t *testing.T) {
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.Core.Limits.MaxBodySize = 1000
	b := start(t, cfg)
	lines := gzipped("a\nb\n")
	for _, test := range []struct {
		encoding, body string
		status         int
		answer         string
	}{
		{"gzip", lines, 200, "OK"},
		{"X-GZIP", lines, 200, "OK"},
		{"identity", "a\nb\n", 200, "OK"},
		{"br", "a\nb\n", 415, "UNSUPPORTED_CONTENT_ENCODING"},
		{"gzip, gzip", gzipped(lines), 415, "UNSUPPORTED_CONTENT_ENCODING"},
		{"gzip", "this is\nnot compressed\n", 400, "INVALID_BODY"},
		{"gzip", lines[:len(lines)-1], 400, "INVALID_BODY"},
		{"gzip", gzipped(strings.Repeat("a\n", 501)), 413, "BODY_TOO_BIG"},
	} {
		status, answer := b.callWithHeader("POST", "/mpub?topic=t", test.body, "Content-Encoding", test.encoding)
		if status != test.status || !strings.Contains(answer, test.answer) {
			t.Errorf("%s %q: got %d %s, want %d %s", test.encoding, test.body, status, answer, test.status, test.answer)
		}
	}
	if topic := getStats(t, b.HTTPAddr().String()).Topics[0]; topic.MessageCount != 6 || topic.MessageBytes != 6 {
		t.Errorf("%d messages of %d bytes were stored, want the 6 letters of the accepted batches", topic.MessageCount, topic.MessageBytes)
	}
}

func FuzzEncodedBatch(f *testing.F) {
	f.Add(gzipped("a\nb"))
	f.Add(gzipped(strings.Repeat("a", 100_000)))
	f.Add(strings.Repeat(gzipped(""), 100))
	f.Fuzz(func(t *testing.T, encoded string) {
		const limit = 1000
		r := &http.Request{Header: http.Header{"Content-Encoding": {"gzip"}}, Body: io.NopCloser(strings.NewReader(encoded))}
		if err := decodeBody(r, limit); err != nil {
			t.Fatal(err)
		}
		body, err := new(Server).readBody(r, limit, "BODY_TOO_BIG")
		if known := (*httpError)(nil); len(body) > limit || err != nil && (!errors.As(err, &known) || known.Status >= 500) {
			t.Errorf("got %d bytes and the error %v", len(body), err)
		}
	})
}
