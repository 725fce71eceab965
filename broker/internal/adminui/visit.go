package adminui

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/internal/brokerapi"
)

// local is the address of Config.Local.
const local = ""

const (
	// suspectTimeout replaces Config.Timeout for a host that is probably down, so that a frozen
	// node does not slow down every refresh.
	suspectTimeout = time.Second
	// briefTimeout does so for a node whose cluster has others to ask.
	briefTimeout = 400 * time.Millisecond
	// changeTimeout limits a change, which may have to wait for an election.
	changeTimeout = time.Minute
	// maxHosts bounds what is remembered about hosts, whose addresses may keep changing.
	maxHosts = 4096
)

// visit is one request of a visitor, on whose behalf it calls the brokers.
type visit struct {
	*Handler
	request *http.Request
	trusted bool // the visitor may reach brokers that have no access list

	onTimeout func(address string) // is called if a host does not answer in time; may be nil
}

// memory is what the Handler remembers about a host between requests.
type memory struct {
	silent    bool                     // it did not answer the last time
	siblings  []string                 // the HTTP addresses of the other nodes of its cluster
	status    *brokerapi.ClusterStatus // the last answer of the Pestle node there
	protected bool
	checked   time.Time // when protected was determined
}

func (h *Handler) recall(address string) memory {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hosts[address]
}

func (h *Handler) remember(address string, change func(*memory)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m, known := h.hosts[address]
	if !known && len(h.hosts) >= maxHosts {
		clear(h.hosts)
	}
	change(&m)
	h.hosts[address] = m
}

// call is a request to a broker or a directory.
type call struct {
	method, path string
	query        url.Values
	body         []byte
	timeout      time.Duration
	anonymous    bool // the visitor's token is not sent
	into         any  // if not nil, the JSON response is decoded into it
}

// get decodes the JSON response of a broker into out.
func (v *visit) get(address, path string, query url.Values, out any) error {
	return v.getWithin(v.cfg.Timeout, address, path, query, out)
}

func (v *visit) getWithin(timeout time.Duration, address, path string, query url.Values, out any) error {
	_, err := v.ask(address, call{method: http.MethodGet, path: path, query: query, timeout: timeout, into: out})
	return err
}

// ask sends a call to a broker that the visitor may reach. A node that serves the UI lets its
// own access list decide what the visitor sees of the other nodes.
func (v *visit) ask(address string, c call) ([]byte, error) {
	if !v.trusted && v.cfg.Local == nil && !v.protected(address) {
		if v.recall(address).checked.IsZero() {
			return nil, errors.New("it does not answer")
		}
		return nil, &apiError{http.StatusForbidden, "LOOPBACK_ONLY", address + " has no access list, so only trusted visitors may reach it"}
	}
	return v.send(address, c)
}

// token returns the visitor's Authorization header if it has a bearer token. Other kinds of
// credentials are meant for a proxy in front of the UI.
func (v *visit) token() string {
	if header := v.request.Header.Get("Authorization"); strings.HasPrefix(strings.ToLower(header), "bearer ") {
		return header
	}
	return ""
}

// send returns the body of a successful response. An error response becomes an *apiError.
func (v *visit) send(address string, c call) ([]byte, error) {
	ctx, cancel := context.WithTimeout(v.request.Context(), c.timeout)
	defer cancel()
	r := brokerapi.Request{Method: c.method, Path: c.path, Query: c.query, Body: c.body}
	if token := v.token(); token != "" && !c.anonymous {
		r.Header = http.Header{"Authorization": {token}}
	}
	body, err := v.clientFor(address, r.Header != nil).Decode(ctx, r, c.into)
	switch refused, isRefusal := errors.AsType[*brokerapi.Error](err); {
	case isRefusal && refused.Code == "": // the visitor may not be allowed to see what another kind of server says
		return nil, &apiError{Status: refused.Status, Code: fmt.Sprintf("HTTP_%d", refused.Status)}
	case isRefusal:
		return nil, (*apiError)(refused)
	case errors.Is(err, context.DeadlineExceeded):
		if v.onTimeout != nil {
			v.onTimeout(address)
		}
		return nil, fmt.Errorf("no answer within %v", c.timeout)
	}
	return body, withoutURL(err) // the caller names the host
}

func (v *visit) clientFor(address string, withToken bool) brokerapi.Client {
	if address == local {
		return brokerapi.Client{Address: "localhost", Send: v.serveLocally}
	}
	client := *v.cfg.Client
	if slices.Contains(v.cfg.Lookupds, address) && !withToken && v.cfg.DirectoryClient != nil {
		client = *v.cfg.DirectoryClient
	}
	// A redirect could lead a change or a token to any other service.
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return brokerapi.Client{Address: address, Send: client.Do}
}

// serveLocally passes a request to Config.Local as if the visitor had sent it.
func (v *visit) serveLocally(req *http.Request) (*http.Response, error) {
	req.RemoteAddr, req.TLS, req.Host = v.request.RemoteAddr, v.request.TLS, v.request.Host
	if v.cfg.AllowHosts.Include(req) {
		req.Host = "localhost" // the API itself may not be served under that name
	}
	req.URL.Scheme, req.URL.Host = "", ""
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	v.cfg.Local.ServeHTTP(w, req)
	return &http.Response{StatusCode: w.status, Body: io.NopCloser(w)}, nil
}

// recorder holds the response of Config.Local.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

func (r *recorder) Header() http.Header    { return r.header }
func (r *recorder) WriteHeader(status int) { r.status = status }

// inParallel returns the results of f for all items, in their order.
func inParallel[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { results[i] = f(item) })
	}
	all.Wait()
	return results
}
