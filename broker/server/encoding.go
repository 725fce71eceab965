package server

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// decodeBody makes r.Body return the body without its Content-Encoding. It refuses an
// encoding that it does not know, because a batch that is split in encoded form yields
// garbage. The encoded body may have limit bytes; the caller limits the decoded one.
func decodeBody(r *http.Request, limit int64) error {
	encoding := strings.Join(r.Header.Values("Content-Encoding"), ", ")
	switch strings.ToLower(encoding) {
	case "", "identity":
		return nil
	case "gzip", "x-gzip":
	default:
		return &httpError{http.StatusUnsupportedMediaType, "UNSUPPORTED_CONTENT_ENCODING",
			fmt.Sprintf("the Content-Encoding %.64q is not supported, and nothing was published; use gzip or no encoding", encoding)}
	}
	// Decompress beneath the upload, so that the memory budget counts the decoded bytes.
	body := &r.Body
	if u, metered := r.Body.(*upload); metered {
		body, u.size = &u.ReadCloser, -1
	}
	*body = &gzipBody{ReadCloser: http.MaxBytesReader(nil, *body, limit)}
	return nil
}

// gzipBody decompresses a request body.
type gzipBody struct {
	io.ReadCloser
	decoded *gzip.Reader // nil until the first Read
}

func (b *gzipBody) Read(p []byte) (n int, err error) {
	if b.decoded == nil {
		b.decoded, err = gzip.NewReader(b.ReadCloser)
	}
	if err == nil {
		n, err = b.decoded.Read(p)
	}
	switch tooBig := (*http.MaxBytesError)(nil); {
	case err == nil, errors.Is(err, io.EOF):
		return n, err
	case errors.As(err, &tooBig):
		return n, refuse(http.StatusRequestEntityTooLarge, "BODY_TOO_BIG")
	}
	return n, &httpError{http.StatusBadRequest, "INVALID_BODY", "the body is not complete and valid gzip data, and nothing was published: " + err.Error()}
}
