package adminui_test

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"pestle/broker/internal/adminui"
	"pestle/internal/direct"
)

func uiFor(cfg adminui.Config, brokers ...string) http.Handler {
	cfg.Brokers, cfg.Client, cfg.Timeout, cfg.FlagPrefix = brokers, direct.Client(0), patience, "--"
	return adminui.New(cfg)
}

// The addresses of visitors. They are only written into requests.
const (
	loopback = "127.0.0.1"
	remote   = "192.0.2.7"
)

func TestWhoMayUseTheUI(t *testing.T) {
	open, closed, lax := startBroker(t, ""), startBroker(t, "anonymous lookup:*"), startBroker(t, "anonymous admin:scratch")
	closed.post("/topic/create?topic=orders", "")
	open.post("/topic/create?topic=orders", "")
	plain := uiFor(adminui.Config{}, open.address())
	widened := uiFor(adminui.Config{AllowFrom: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}, AllowHosts: []string{"Queues.example"}}, open.address())
	protected, mixed := uiFor(adminui.Config{}, closed.address()), uiFor(adminui.Config{}, closed.address(), open.address())
	lookupd := startLookupd(t, closed.HTTPAddr())
	listed := uiFor(adminui.Config{Lookupds: []string{lookupd.address()}})
	named := uiFor(adminui.Config{AdminUsers: []string{"ops"}, UserHeader: "X-Forwarded-User"}, open.address())
	anyone := startBroker(t, "anonymous read:*")
	anyone.post("/topic/create?topic=orders", "")
	readable := uiFor(adminui.Config{}, anyone.address())
	link := []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document"}
	const (
		rebound = "GET http://evil.example/api/view"
		view    = "GET http://localhost/api/view"
		pause   = "POST http://localhost/api/broker/topic/pause?topic=orders"
	)
	bearer := func(token string) []string { return []string{"Authorization", "Bearer " + token} }
	for _, c := range []struct {
		name            string
		ui              http.Handler
		client, request string
		headers         []string
		status          int
		text            string
	}{
		{"loopback", plain, loopback, view, nil, 200, `"orders"`},
		{"IPv6 loopback", plain, "::1", "GET http://[::1]:4171/", nil, 200, "<title>"},
		{"another machine", plain, remote, view, nil, 403, "LOOPBACK_ONLY"},
		{"another machine gets an explanation", plain, remote, "GET http://localhost/", []string{"Accept", "text/html"}, 403, "trust the address with --allow-from.</p>"},
		{"a health check", plain, remote, "GET http://queues/ping", nil, 200, "OK"},
		{"a health check under a rebound name", plain, loopback, "GET http://evil.example/ping", nil, 403, "UNKNOWN_HOST"},
		{"a name of Compose", plain, loopback, "GET http://admin:4171/api/view", nil, 200, `"orders"`},
		{"a read from another site", plain, loopback, view, []string{"Sec-Fetch-Site", "cross-site"}, 403, "CROSS_SITE"},
		{"a link to the API", plain, loopback, view, link, 403, "CROSS_SITE"},
		{"a link to the page", plain, loopback, "GET http://localhost/", link, 200, "<title>"},
		{"anonymous grants", readable, loopback, view, nil, 200, `"orders"`},
		{"anonymous grants under a rebound name", readable, loopback, rebound, nil, 401, "--allow-host"},
		{"an empty token under a rebound name", readable, loopback, rebound, bearer(""), 401, "--allow-host"},
		{"a token under a public name", readable, remote, rebound, bearer(readerToken), 200, `"orders"`},
		{"a local proxy", plain, loopback, view, []string{"X-Forwarded-For", remote}, 403, "through a proxy"},
		{"a forged client address", plain, remote, view, []string{"X-Forwarded-For", loopback}, 403, "LOOPBACK_ONLY"},
		{"a rebound name", plain, loopback, "GET http://localhost.evil.example:4171/api/view", nil, 403, "UNKNOWN_HOST"},
		{"a trusted network and name", widened, remote, "GET http://queues.example/api/view", nil, 200, `"orders"`},
		{"a trusted network with another name", widened, remote, "GET http://evil.example/api/view", nil, 403, "UNKNOWN_HOST"},
		{"a change from another site", plain, loopback, pause, []string{"Sec-Fetch-Site", "cross-site"}, 403, "CROSS_SITE"},
		{"a change from another port", plain, loopback, pause, []string{"Origin", "http://localhost:8080"}, 403, "CROSS_SITE"},
		{"a change by a link", plain, loopback, "GET http://localhost/api/broker/topic/delete?topic=orders", nil, 404, "does not send"},
		{"a route that the UI does not use", plain, loopback, "GET http://localhost/api/broker/backup", nil, 404, "does not send"},
		{"a host that is no known node", plain, loopback, "GET http://localhost/api/broker/log?topic=orders&via=" + closed.address(), nil, 404, "NODE_NOT_FOUND"},
		{"the page of a protected broker", protected, remote, "GET http://queues.example/", nil, 200, "<title>"},
		{"no token", protected, remote, view, nil, 401, "UNAUTHORIZED"},
		{"no token on loopback", protected, loopback, pause, nil, 401, "UNAUTHORIZED"},
		{"a wrong token", protected, remote, view, bearer("wrong"), 401, "UNAUTHORIZED"},
		{"a reader reads", protected, remote, view, bearer(readerToken), 200, `"orders"`},
		{"a reader changes", protected, remote, pause, bearer(readerToken), 403, "token:viewer"},
		{"an administrator changes", protected, remote, pause, bearer(adminToken), 200, "{}"},
		{"an unprotected broker beside a protected one", mixed, remote, pause, bearer(adminToken), 502, "has no access list"},
		{"an access list that lets anyone administer", uiFor(adminui.Config{}, lax.address()), remote, view, nil, 403, "LOOPBACK_ONLY"},
		{"a reader of one topic lists a directory", listed, remote, "GET http://localhost/api/lookup", bearer(readerToken), 403, "read:*"},
		{"an administrator lists a directory", listed, remote, "GET http://localhost/api/lookup", bearer(adminToken), 200, "stale"},
		{"a reader changes a directory", listed, remote, "POST http://localhost/api/broker/registration/delete?topic=old", bearer(readerToken), 403, "admin:*"},
		{"a reader deletes everywhere", listed, remote, "POST http://localhost/api/broker/topic/delete?topic=old", bearer(readerToken), 403, "admin:old"},
		{"not an admin user", named, loopback, pause, []string{"X-Forwarded-User", "guest"}, 403, "only the admin users"},
		{"an admin user", named, loopback, "POST http://localhost/api/broker/topic/unpause?topic=orders", []string{"X-Forwarded-User", "ops"}, 200, "{}"},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		if status, answer := serve(c.ui, c.client, method, target, "", c.headers...); status != c.status || !strings.Contains(answer, c.text) {
			t.Errorf("%s: got %d %.300s, want %d and %q", c.name, status, answer, c.status, c.text)
		}
		if _, stats := open.call("GET", ordersStats, ""); !strings.Contains(stats, `"paused":false`) {
			t.Fatalf("%s: the unprotected broker was changed: %s", c.name, stats)
		}
	}
	if lookupd.changes.count() > 0 {
		t.Errorf("the directory was changed:\n%s", &lookupd.changes)
	}
}

// A node judges a visitor by its own access list, and leaves nsqd's 404 for / to programs.
func TestTheUIOfANode(t *testing.T) {
	get := func(b *broker, path, header, value string) *http.Response {
		req, err := http.NewRequest(http.MethodGet, "http://"+b.address()+path, nil)
		must(t, err)
		if req.Header.Set(header, value); header == "Host" {
			req.Host = value
		}
		resp, err := direct.Client(patience).Do(req)
		must(t, err)
		resp.Body.Close()
		return resp
	}
	open, closed := startBroker(t, ""), startBroker(t, "anonymous lookup:*")
	for _, c := range []struct {
		broker              *broker
		path, header, value string
		status              int
	}{
		{open, "/", "Accept", "*/*", 404},
		{open, "/", "Accept", "text/html", 200},
		{open, "/admin/topics/orders/billing", "Accept", "text/html", 200},
		{open, "/admin/api/view", "Host", "evil.example", 403},
		{open, "/admin/api/view", "X-Forwarded-For", remote, 403},
		{closed, "/admin/", "X-Forwarded-For", remote, 200},
		{closed, "/admin/api/view", "Host", "queues.example", 401},
		{closed, "/admin/api/topics", "Accept", "*/*", 401},
	} {
		if resp := get(c.broker, c.path, c.header, c.value); resp.StatusCode != c.status { //nolint:bodyclose // get closes the body
			t.Errorf("GET %s with %s: %s gives %s, want %d", c.path, c.header, c.value, resp.Status, c.status)
		}
	}
	if policy := get(open, "/admin/", "Accept", "text/html").Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") { //nolint:bodyclose // get closes the body
		t.Errorf("the content security policy is %q", policy)
	}
}
