package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"pestle/broker/internal/access"
	"pestle/internal/crosssite"
)

// scope says on what a route needs its permission.
type scope uint8

const (
	undeclared    scope = iota // nobody may use the route
	noScope                    // the route is public
	identityScope              // nothing, but credentials that are sent must be valid
	topicScope                 // the topic in the query
	channelScope               // the topic and channel in the query
	anyScope                   // at least one topic; the handler checks or filters the rest
	allScope                   // every topic
)

// rule is what a client needs to use a route: one of a set of permissions, on a scope.
type rule struct {
	permission access.Permission
	scope      scope
}

// The rules that need no permission.
var (
	public     = rule{scope: noScope}
	identified = rule{scope: identityScope}
)

func onTopic(p access.Permission) rule   { return rule{p, topicScope} }
func onChannel(p access.Permission) rule { return rule{p, channelScope} }
func onAny(p access.Permission) rule     { return rule{p, anyScope} }
func onAll(p access.Permission) rule     { return rule{p, allScope} }

// check returns an error unless the rule allows a client's request.
func (n rule) check(who *access.Identity, r *http.Request) error {
	switch n.scope {
	case noScope, identityScope:
		return nil
	case topicScope:
		topic := r.URL.Query().Get("topic")
		if n.permission == access.Lookup && who.Sees(access.Lookup, topic) { // the consumer of one channel must find its topic
			return nil
		}
		return require(who, n.permission, topic, "")
	case channelScope:
		query := r.URL.Query()
		return require(who, n.permission, query.Get("topic"), query.Get("channel"))
	case anyScope:
		if who.MayAny(n.permission) {
			return nil
		}
		return denial(who, fmt.Sprintf("one of the permissions %s", n.permission))
	case allScope:
		return require(who, n.permission, "", "")
	default:
		return &httpError{http.StatusForbidden, "FORBIDDEN", "this route declares no permission, so nobody may use it"}
	}
}

// require returns an error unless the client has a permission on a channel, on a whole topic
// if the channel is empty, or on everything if both are.
func require(who *access.Identity, p access.Permission, topic, channel string) error {
	switch {
	case who.May(p, topic, channel):
		return nil
	case p == access.Metrics:
		return denial(who, "the grant metrics")
	case topic == "":
		return denial(who, fmt.Sprintf("the grant %s:*", p))
	case channel == "":
		return denial(who, fmt.Sprintf("the grant %s:%.80s", p, topic))
	}
	return denial(who, fmt.Sprintf("the grant %s:%.80s/%.80s", p, topic, channel))
}

func denial(who *access.Identity, needed string) error {
	if who.Kind == access.Anonymous {
		return &httpError{http.StatusUnauthorized, "UNAUTHORIZED", "this request needs a token with " + needed + "; send it as Authorization: Bearer TOKEN, or with --token"}
	}
	return &httpError{http.StatusForbidden, "FORBIDDEN", fmt.Sprintf("this request needs %s, which %s does not have", needed, who)}
}

// router is an HTTP handler whose every route has a rule.
type router struct {
	api     *httpAPI
	mux     http.ServeMux
	rules   map[string]rule    // by path, or by method and path
	methods map[string]methods // by path
}

func (s *httpAPI) newRouter() *router {
	return &router{api: s, rules: map[string]rule{}, methods: map[string]methods{}}
}

// ServeHTTP passes a request to its route. Like nsqd, it redirects a request whose path is
// that of a route followed by a slash.
func (m *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !access.Changes(r) { // no other request can be embedded
		crosssite.ForbidEmbedding(w.Header())
	}
	if path, slash := strings.CutSuffix(r.URL.Path, "/"); slash && m.methods[path][r.Method] != nil {
		if _, pattern := m.mux.Handler(r); pattern == "/" {
			w.Header().Set("Location", (&url.URL{Path: path, RawQuery: r.URL.RawQuery}).String())
			w.WriteHeader(http.StatusTemporaryRedirect)
			return
		}
	}
	m.mux.ServeHTTP(w, r)
}

// handle adds a route for all methods. A path that ends in a slash includes all paths below it.
func (m *router) handle(path string, need rule, next http.Handler) {
	m.rules[path] = need
	m.mux.Handle(path, m.api.protect(need, m.api.checkQuery("", path, next)))
}

// handleMethod adds a route for one method. The path refuses the methods that have no route.
func (m *router) handleMethod(method, path string, need rule, next http.Handler) {
	m.rules[method+" "+path] = need
	if m.methods[path] == nil {
		m.methods[path] = methods{}
		m.mux.Handle(path, m.methods[path])
	}
	m.methods[path][method] = m.api.protect(need, m.api.checkQuery(method, path, next))
}

// methods holds the handlers of one path.
type methods map[string]http.Handler

func (m methods) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if m[r.Method] == nil {
		w.Header().Set("Allow", strings.Join(slices.Sorted(maps.Keys(m)), ", "))
		respond(w, nil, refuse(http.StatusMethodNotAllowed, "METHOD_NOT_ALLOWED"))
		return
	}
	m[r.Method].ServeHTTP(w, r)
}

// protect returns a handler that passes a request to next only if the rule allows it, and
// that logs refusals and administrative requests.
func (s *httpAPI) protect(need rule, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, err := s.admitRequest(need, r)
		if err != nil {
			respond(w, nil, err)
			return
		}
		if who != nil {
			r = r.WithContext(context.WithValue(access.With(r.Context(), who), callKey{}, call{need, access.CredentialsOf(r)}))
		}
		if need.permission == access.Admin || need.permission != access.Publish && need.permission != access.Subscribe && need != public && access.Changes(r) {
			s.serveAudited(w, r, next)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// callKey is the context key of a call.
type callKey struct{}

// call describes a request to a broker with access control.
type call struct {
	need        rule
	credentials access.Credentials
}

// admitRequest identifies the client of a request and applies a rule. The identity is nil
// if the broker has no access control, and may be for a public route.
func (s *httpAPI) admitRequest(need rule, r *http.Request) (who *access.Identity, err error) {
	name := "unknown"
	who, err, reason := s.identify(need, r)
	if err == nil {
		if err = need.check(who, r); err == nil {
			return who, nil
		}
		name, reason = who.String(), withDetail(err)
	}
	s.listeners.refusals.Add(s.cfg.Log, time.Now(), name, r.RemoteAddr, describeRequest(r), reason.Error())
	return nil, err
}

// credentialsError converts an error of Guard.Identify. The client does not learn the
// details, which are in the log.
func credentialsError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, access.ErrBrokenList):
		return &httpError{http.StatusServiceUnavailable, "ACCESS_FILE_BROKEN", access.ErrBrokenList.Error()}
	case errors.Is(err, access.ErrBehind):
		return &httpError{http.StatusServiceUnavailable, "NOT_READY", access.ErrBehind.Error()}
	case errors.Is(err, access.ErrHookFailed):
		return &httpError{http.StatusServiceUnavailable, "AUTH_FAILED", access.ErrHookFailed.Error()}
	}
	return &httpError{http.StatusUnauthorized, "UNAUTHORIZED", access.ErrUnknown.Error()}
}

// whoamiJSON is the response to GET /whoami.
type whoamiJSON struct {
	Protected bool           `json:"protected"` // the broker has access control
	Kind      access.Kind    `json:"kind"`
	Name      string         `json:"name"`
	Allow     []access.Grant `json:"allow"`
}

// whoami handles GET /whoami, with which a client tests its credentials.
func (s *httpAPI) whoami(r *http.Request) (any, error) {
	who := access.From(r.Context())
	if who == nil {
		all, err := access.ParseGrant("admin:*")
		return whoamiJSON{Kind: access.Anonymous, Allow: []access.Grant{all}}, err
	}
	return whoamiJSON{true, who.Kind, who.Name, append([]access.Grant{}, who.Grants...)}, nil
}
