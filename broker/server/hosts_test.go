package server

import (
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// serveAs returns the response to a request such as "GET /stats" that names a host.
func serveAs(b *broker, host, request string, headers ...string) *httptest.ResponseRecorder {
	method, path, _ := strings.Cut(request, " ")
	r, w := httptest.NewRequest(method, "http://"+host+path, strings.NewReader("body")), httptest.NewRecorder()
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	b.routes().ServeHTTP(w, r)
	return w
}

func TestNoRouteServesAnotherSite(t *testing.T) {
	open, anonymous := startIn(t, t.TempDir()), startGuarded(t, nil, "anonymous admin:*")
	for _, route := range slices.Sorted(maps.Keys(open.routes().rules)) {
		request := route + "?topic=t&channel=c"
		if strings.HasPrefix(route, "/") {
			request = "GET " + request
		}
		for _, header := range [][]string{{"Sec-Fetch-Site", "cross-site"}, {"Origin", "http://other.example"}, {"Referer", "http://other.example/"}} {
			for _, b := range []*broker{open, anonymous.broker} {
				if w := serveAs(b, "localhost", request, header...); w.Code != http.StatusForbidden || !strings.Contains(w.Body.String(), "CROSS_SITE") {
					t.Errorf("%s with %s: %d %.100s", route, header, w.Code, w.Body)
				}
			}
		}
		if w := serveAs(open, "other.example:4151", request); w.Code != http.StatusForbidden || !strings.Contains(w.Body.String(), "--allow-host") {
			t.Errorf("%s under a rebound name: %d %.100s", route, w.Code, w.Body)
		}
		isCheck := route == "GET /ping" || isProbe(strings.TrimPrefix(route, "GET "))
		if w := serveAs(anonymous.broker, "other.example:4151", request); (w.Code == http.StatusUnauthorized) == isCheck {
			t.Errorf("%s under a rebound name, with anonymous grants: %d %.100s", route, w.Code, w.Body)
		}
	}
	if header := serveAs(open, "localhost", "GET /log?topic=t&format=text").Header(); header.Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("another site could run messages as a script: %v", header)
	}
}

func TestTheNamesOfANode(t *testing.T) {
	g := startGuarded(t, func(cfg *Config, _ *access.Config) {
		cfg.BroadcastAddress, cfg.AllowHosts = "advertised.example", []string{"listed.example"}
		cfg.Core.Node, cfg.Core.Cluster = 1, []step.Member{{ID: 1, Address: "member.example:4160"}}
	}, "anonymous metrics")
	for host, want := range map[string]int{"advertised.example": 200, "listed.example:80": 200, "member.example": 200, "pestle.mq.svc": 200, "other.example": 401} {
		if w := serveAs(g.broker, host, "GET /stats"); w.Code != want {
			t.Errorf("%s: %d %.100s", host, w.Code, w.Body)
		}
	}
	if w := serveAs(g.broker, "other.example", "GET /stats", "Authorization", "Bearer "+secretOf("root")); w.Code != http.StatusOK {
		t.Errorf("a token under any name: %d %.100s", w.Code, w.Body)
	}
}

func TestTheTCPPortExecutesNothingOfAnHTTPRequest(t *testing.T) {
	b := startIn(t, t.TempDir())
	conn, err := net.Dial("tcp", b.TCPAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	_, _ = io.WriteString(conn, "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n"+nsq.Magic+sized("PUB smuggled", "x"))
	answer, _ := io.ReadAll(conn)
	if _, topics := b.call(t, "GET", "/topics", ""); !strings.HasSuffix(string(answer), "E_BAD_PROTOCOL") || strings.Contains(topics, "smuggled") {
		t.Errorf("the answer is %q, and the topics are %s", answer, topics)
	}
}
