package server

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestPartitionsKeysAndHeadersOverHTTP(t *testing.T) {
	b := startIn(t, t.TempDir())
	for _, x := range []struct {
		request, idempotencyKey, body string
		status                        int
		want                          string
	}{
		{"POST /topic/create?topic=t&partitions=4", "", "", 200, ""},
		{"POST /topic/create?topic=t&partitions=3", "", "", 409, "a partition count of 4, not 3"},
		{"POST /topic/create?topic=u&partitions=0", "", "", 400, "INVALID_PARTITIONS"},
		{"POST /topic/create?topic=u&partitions=x", "", "", 400, "INVALID_PARTITIONS"},
		{"POST /pub?topic=t&key=abc&header=trace:a:b&header=empty:", "", "one", 200, "OK"},
		{"POST /mpub?topic=t&key=abc&format=json", "k", "two\nthree", 200, `{"id":"0000400000000001","ids":["0000400000000001","0000400000000002"],"partition":3,"offset":1,"duplicate":false}`},
		{"POST /pub?topic=t&key=abc&format=json", "k", "four", 200, `{"id":"0000400000000001","partition":3,"offset":1,"duplicate":true}`},
		{"POST /pub?topic=t&key=abc&partition=1&format=json", "", "five", 200, `"partition":1,"offset":0`},
		{"GET /log?topic=t&partition=3", "", "", 200, `"body":"b25l","key":"abc","headers":{"empty":"","trace":"a:b"}`},
		{"GET /log?topic=t&partition=3&offset=2&count=9&format=text", "", "", 200, "\t\"three\"\tkey=\"abc\"\n"},
		{"GET /log?topic=t&partition=4", "", "", 404, "its partitions are 0 to 3"},
		{"POST /pub?topic=t&partition=-1", "", "m", 400, "INVALID_ARG_PARTITION"},
		{"POST /pub?topic=t&key=a&key=b", "", "m", 400, "INVALID_KEY"},
		{"POST /pub?topic=t&key=%FF", "", "m", 400, "not valid UTF-8"},
		{"POST /pub?topic=t&header=trace", "", "m", 400, "has no colon"},
		{"POST /pub?topic=t&header=%23%23key:k", "", "m", 400, "is reserved"},
		{"POST /pub?topic=t", strings.Repeat("k", 256), "m", 400, "INVALID_IDEMPOTENCY_KEY"},
		{"POST /mpub?topic=t&header=h:" + strings.Repeat("v", 8000), "", strings.Repeat("m\n", 1000), 413, "send fewer at once"},
	} {
		method, path, _ := strings.Cut(x.request, " ")
		req, err := http.NewRequest(method, b.url(path), strings.NewReader(x.body))
		if err != nil {
			t.Fatal(err)
		}
		if x.idempotencyKey != "" {
			req.Header.Set("Idempotency-Key", x.idempotencyKey)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := io.ReadAll(resp.Body)
		if _ = resp.Body.Close(); resp.StatusCode != x.status || !strings.Contains(string(got), x.want) {
			t.Errorf("%.80s: %d %s, want %d and %s", x.request, resp.StatusCode, got, x.status, x.want)
		}
	}
}
