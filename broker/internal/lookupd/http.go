package lookupd

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"

	"pestle/broker/internal/access"
	"pestle/broker/nsq"
	"pestle/internal/crosssite"
)

// refusal is an error response, with nsqlookupd's code.
type refusal struct {
	status int
	Code   string `json:"message"`
	Detail string `json:"detail,omitempty"`
}

// route describes one path of the HTTP API.
type route struct {
	method string
	needs  []string // query parameters
	strict bool     // the parameters must be valid names; otherwise an invalid name is just unknown
	large  bool     // the size of the response grows with the registry
	// handle returns nil for an empty body, a string for text, a refusal, or a value for JSON.
	handle func(r *http.Request, name Name) any
}

func (d *Daemon) routes() http.Handler {
	const get, post = http.MethodGet, http.MethodPost
	topic, channel := []string{"topic"}, []string{"topic", "channel"}
	routes := map[string]route{
		"/ping":            {method: get, handle: func(*http.Request, Name) any { return "OK" }},
		"/info":            {method: get, handle: func(*http.Request, Name) any { return map[string]string{"version": d.cfg.Version} }},
		"/debug":           {method: get, large: true, handle: func(*http.Request, Name) any { return d.registry.debug() }},
		"/topics":          {method: get, large: true, handle: func(*http.Request, Name) any { return d.registry.topics() }},
		"/nodes":           {method: get, large: true, handle: func(*http.Request, Name) any { return d.registry.nodes(d.now()) }},
		"/channels":        {method: get, needs: topic, handle: d.channels},
		"/lookup":          {method: get, needs: topic, handle: d.lookup},
		"/topic/create":    {method: post, needs: topic, strict: true, handle: d.create},
		"/topic/delete":    {method: post, needs: topic, handle: d.remove},
		"/topic/tombstone": {method: post, needs: []string{"topic", "node"}, handle: d.tombstone},
		"/channel/create":  {method: post, needs: channel, strict: true, handle: d.create},
		"/channel/delete":  {method: post, needs: channel, strict: true, handle: d.remove},
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x, exists := routes[strings.TrimSuffix(r.URL.Path, "/")]
		switch {
		case !exists:
			respond(w, refusal{status: http.StatusNotFound, Code: "NOT_FOUND"})
		case r.Method != x.method:
			w.Header().Set("Allow", x.method)
			respond(w, refusal{status: http.StatusMethodNotAllowed, Code: "METHOD_NOT_ALLOWED"})
		case x.large:
			select {
			case d.large <- struct{}{}:
				defer func() { <-d.large }()
				respond(w, d.handle(x, r))
			case <-r.Context().Done():
			}
		default:
			respond(w, d.handle(x, r))
		}
	})
}

// refuseOtherSites returns a handler that passes on only the requests that no web page of another
// site can have caused.
func (d *Daemon) refuseOtherSites(next http.Handler) http.Handler {
	hosts := append(crosssite.Hosts{d.self.Hostname, d.self.BroadcastAddress, d.cfg.TCPAddress, d.cfg.HTTPAddress}, d.cfg.AllowHosts...)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		crosssite.ForbidEmbedding(w.Header())
		switch {
		case crosssite.IsForeign(r):
			respond(w, refusal{http.StatusForbidden, "CROSS_SITE", access.CrossSiteText})
		case !hosts.Include(r):
			respond(w, refusal{http.StatusForbidden, "UNKNOWN_HOST", access.UnknownHostText(r, "--allow-host")})
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// handle checks a request's parameters, and returns the response.
func (d *Daemon) handle(x route, r *http.Request) any {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return refusal{status: http.StatusBadRequest, Code: "INVALID_REQUEST"}
	}
	name := Name{Topic: strings.Clone(query.Get("topic"))} // a substring would keep the whole request in memory
	for _, parameter := range x.needs {
		if !query.Has(parameter) {
			return refusal{status: http.StatusBadRequest, Code: "MISSING_ARG_" + strings.ToUpper(parameter)}
		}
		if x.strict && !nsq.ValidName(query.Get(parameter)) {
			return refusal{status: http.StatusBadRequest, Code: "INVALID_ARG_" + strings.ToUpper(parameter)}
		}
		if parameter == "channel" {
			name.Channel = strings.Clone(query.Get(parameter))
		}
	}
	response := x.handle(r, name)
	if x.method == http.MethodPost && response == nil {
		d.cfg.Log.Info("registry changed over HTTP", "from", r.RemoteAddr, "path", r.URL.Path, "topic", name.Topic, "channel", name.Channel, "node", query.Get("node"))
	}
	return response
}

func (d *Daemon) channels(_ *http.Request, name Name) any {
	found, _ := d.registry.lookup(name.Topic, d.now())
	return Channels{found.Channels}
}

func (d *Daemon) lookup(r *http.Request, name Name) any {
	found, exists := d.registry.lookup(name.Topic, d.now())
	if !exists {
		return refusal{status: http.StatusNotFound, Code: "TOPIC_NOT_FOUND"}
	}
	return found.For(r)
}

func (d *Daemon) create(_ *http.Request, name Name) any {
	if err := d.registry.add(nil, name); err != nil {
		return refusal{http.StatusServiceUnavailable, "REGISTRY_FULL", err.Error()}
	}
	return nil
}

func (d *Daemon) remove(_ *http.Request, name Name) any {
	if !d.registry.remove(name) && name.Channel != "" {
		return refusal{status: http.StatusNotFound, Code: "CHANNEL_NOT_FOUND"}
	}
	return nil
}

func (d *Daemon) tombstone(r *http.Request, name Name) any {
	d.registry.tombstone(name.Topic, r.URL.Query().Get("node"), d.now())
	return nil
}

// respond writes a response. Write errors mean that the client has gone, and are ignored.
func respond(w http.ResponseWriter, response any) {
	w.Header().Set("X-NSQ-Content-Type", "nsq; version=1.0")
	if text, isText := response.(string); isText || response == nil {
		_, _ = io.WriteString(w, text)
		return
	}
	body, _ := json.Marshal(response) // responses hold only numbers, strings and bools
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	if failed, is := response.(refusal); is {
		w.WriteHeader(failed.status)
	}
	_, _ = w.Write(body)
}
