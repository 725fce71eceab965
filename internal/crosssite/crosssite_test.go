package crosssite

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func request(method, host string, headers ...string) *http.Request {
	r := &http.Request{Method: method, Host: host, Header: http.Header{}}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return r
}

func TestHosts(t *testing.T) {
	hosts := Hosts{"MQ.example.com", "node.example.com:4160", ""}
	for want, list := range map[bool][]string{
		true: {
			"", "127.0.0.1:4151", "192.0.2.1", "[::1]:4151", "[::ffff:192.0.2.1]", "localhost", "LOCALHOST.:1", "node-1:4151", "a.localhost", "mac.local",
			"host.docker.internal:4151", "pestle.mq.svc", "p-0.p.mq.svc.cluster.local.", "mq.example.com.:443", "node.example.com",
		},
		false: {
			"example.com", "example.com.", "localhost.example.com", "127.0.0.1.example.com:4151", "a.svc.example.com", "a.notlocal",
			"a.mq.example.com", "amq.example.com", "pestle.mq", "example.com..", "example.com:local",
		},
	} {
		for _, host := range list {
			if got := hosts.Include(request("GET", host)); got != want {
				t.Errorf("%q is included: %v", host, got)
			}
		}
	}
}

func TestNoPublicNameIsIncluded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		host := rapid.StringMatching(`((localhost|local|svc|internal|127|[a-z0-9-]{1,5})\.){1,5}(com|COM|example)\.?(:[0-9]{1,5})?`).Draw(t, "host")
		if (Hosts{}).Include(request("GET", host)) {
			t.Errorf("%q is included", host)
		}
	})
}

func FuzzHosts(f *testing.F) {
	f.Add("localhost")
	f.Add("[::1]:1")
	f.Fuzz(func(t *testing.T, prefix string) {
		if host := prefix + ".example.com"; (Hosts{}).Include(request("GET", host)) && !strings.Contains(prefix, "%") { // the zone of an IPv6 address may be any text
			t.Errorf("%q is included", host)
		}
	})
}

func TestForeignRequestsAndLinks(t *testing.T) {
	const other = "http://other.example"
	for _, c := range []struct {
		name, method  string
		headers       []string
		foreign, link bool
	}{
		{"a program", "POST", nil, false, false},
		{"a program after a redirect", "GET", []string{"Referer", "http://mq:80/"}, false, false},
		{"the server's own page", "POST", []string{"Origin", "http://mq:1"}, false, false},
		{"its own page behind a proxy", "POST", []string{"Origin", "https://proxy.example", "Sec-Fetch-Site", "same-origin"}, false, false},
		{"a typed address", "GET", []string{"Sec-Fetch-Site", "none", "Sec-Fetch-Dest", "document"}, false, true},
		{"a link", "GET", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"}, true, true},
		{"a link over plain HTTP", "GET", []string{"Referer", other, "Accept", "text/html,*/*"}, true, true},
		{"a frame", "GET", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "iframe", "Accept", "text/html"}, true, false},
		{"a script over plain HTTP", "GET", []string{"Referer", other, "Accept", "*/*"}, true, false},
		{"a fetch", "GET", []string{"Origin", other, "Accept", "text/html"}, true, false},
		{"a form", "POST", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"}, true, false},
		{"another port", "GET", []string{"Sec-Fetch-Site", "same-site"}, true, false},
		{"another port over plain HTTP", "POST", []string{"Origin", "http://mq:2"}, true, false},
		{"a sandbox", "POST", []string{"Origin", "null"}, true, false},
	} {
		r := request(c.method, "mq:1", c.headers...)
		if foreign, link := IsForeign(r), IsLink(r); foreign != c.foreign || link != c.link {
			t.Errorf("%s: foreign %v, link %v", c.name, foreign, link)
		}
	}
}

func TestGuard(t *testing.T) {
	for r, want := range map[*http.Request]int{
		request("POST", "127.0.0.1:1"):                   http.StatusNotFound,
		request("POST", "127.0.0.1:1", "Origin", "null"): http.StatusForbidden,
		request("GET", "other.example:1"):                http.StatusForbidden,
	} {
		w := httptest.NewRecorder()
		Guard(http.NotFoundHandler()).ServeHTTP(w, r)
		if w.Code != want || w.Header().Get("Cross-Origin-Resource-Policy") != "same-origin" {
			t.Errorf("%s %v: status %d, header %v", r.Host, r.Header, w.Code, w.Header())
		}
	}
}
