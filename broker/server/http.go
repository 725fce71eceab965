package server

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"pestle/broker/internal/access"
	"pestle/broker/internal/policy"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
	"pestle/internal/crosssite"
)

const (
	// Timeouts after which a slow or idle HTTP client is disconnected.
	headerTimeout = 10 * time.Second
	bodyTimeout   = time.Minute
	idleTimeout   = 2 * time.Minute
)

// httpError is an error response.
type httpError brokerapi.Error

func (e *httpError) Error() string { return e.Code }

func refuse(status int, code string) *httpError { return &httpError{Status: status, Code: code} }

// handler returns the response to a request. A string is sent as text, nil as an empty
// body, and any other value as JSON.
type handler func(*http.Request) (any, error)

// httpAPI owns the HTTP handlers and the state that only they keep.
type httpAPI struct {
	cfg       *Config
	engine    *engine
	listeners *listeners

	limits       nsq.Limits
	started      time.Time
	advertised   step.Advertised
	hosts        crosssite.Hosts // see ownHosts
	registration *registration
	catchUp      catchUp
	caughtUp     atomic.Bool // see awaitCatchUp
	pullers      pullerWatches
	nsqadmin     nsqadminWatch
	history      statsHistory
	space        spaceGauge
	ignored      repeatFilter // the unknown parameters that were logged
}

func (s *httpAPI) newHTTP() *http.Server {
	return &http.Server{
		Handler:           s.logRequests(s.routes()),
		ReadHeaderTimeout: headerTimeout, ReadTimeout: bodyTimeout, IdleTimeout: idleTimeout,
	}
}

// routes returns the handler of the HTTP API. Each route says what its client must be
// allowed to do.
func (s *httpAPI) routes() *router {
	endpoints := []struct {
		method, path string
		need         rule
		handle       handler
	}{
		{"GET", "/ping", public, s.ping},
		{"GET", "/healthz", public, s.healthz},
		{"GET", "/livez", public, s.livez},
		{"GET", "/readyz", public, s.readyz},
		{"GET", "/can-stop", public, s.canStop},
		{"GET", "/info", public, s.watched(s.info)},
		{"GET", "/whoami", identified, s.whoami},
		{"GET", "/stats", onAny(access.Read | access.Metrics), s.watched(s.stats)},
		{"GET", "/stats/history", onAny(access.Read | access.Metrics), s.recentStats},
		{"GET", "/lookup", onTopic(access.Lookup), s.lookup},
		{"GET", "/topics", onAny(access.Lookup), s.topics},
		{"GET", "/channels", onTopic(access.Lookup), s.channels},
		{"GET", "/nodes", onAny(access.Lookup), s.nodes},
		{"POST", "/topic/tombstone", onTopic(access.Admin), s.tombstone},
		{"GET", "/log", onTopic(access.Read), s.log},
		{"GET", "/cluster", onAny(access.Read | access.Metrics), s.cluster},
		{"POST", "/cluster/transfer", onAll(access.Admin), s.transfer},
		{"POST", "/cluster/drain", onAll(access.Admin), s.drain},
		{"POST", "/cluster/replace", onAll(access.Admin), s.replace},
		{"DELETE", "/cluster/replace", onAll(access.Admin), s.cancelReplacement},
		{"POST", "/cluster/add", onAll(access.Admin), s.add},
		{"POST", "/cluster/remove", onAll(access.Admin), s.remove},
		{"POST", "/cluster/upgrade", onAll(access.Admin), s.upgrade},
		{"GET", "/access", onAll(access.Admin), s.managingAccess(s.listAccess)},
		{"POST", "/access", onAll(access.Admin), s.managingAccess(s.addAccess)},
		{"DELETE", "/access", onAll(access.Admin), s.managingAccess(s.revokeAccess)},
		{"GET", "/config/", onAll(access.Admin), s.config},
		{"PUT", "/config/", onAll(access.Admin), s.config},
		{"POST", "/pub", onTopic(access.Publish), s.publish},
		{"POST", "/mpub", onTopic(access.Publish), s.multiPublish},
		{"POST", "/channel/publish", onTopic(access.Publish), s.multiPublish},
		{"POST", "/publish", onTopic(access.Publish), s.publishBatch},
		{"POST", "/channel/pull", onChannel(access.Subscribe), s.pull},
		{"POST", "/channel/answer", onChannel(access.Subscribe), s.answer},
		{"POST", "/topic/create", onTopic(access.Admin), s.manageTopic(step.ReqCreateTopic)},
		{"POST", "/topic/grow", onTopic(access.Admin), s.growTopic},
		{"POST", "/topic/delete", onTopic(access.Admin), s.clusterWide(s.manageTopic(step.ReqDelete))},
		{"POST", "/topic/empty", onTopic(access.Admin), s.manageTopic(step.ReqEmpty)},
		{"POST", "/topic/pause", onTopic(access.Admin), s.manageTopic(step.ReqPause)},
		{"POST", "/topic/unpause", onTopic(access.Admin), s.manageTopic(step.ReqResume)},
		{"POST", "/channel/create", onChannel(access.Admin), s.createChannel},
		{"POST", "/channel/delete", onChannel(access.Admin), s.clusterWide(s.manageChannel(step.ReqDelete))},
		{"POST", "/channel/empty", onChannel(access.Admin), s.manageChannel(step.ReqEmpty)},
		{"POST", "/channel/pause", onChannel(access.Admin), s.manageChannel(step.ReqPause)},
		{"POST", "/channel/unpause", onChannel(access.Admin), s.manageChannel(step.ReqResume)},
		{"GET", "/channel/redrive", onChannel(access.Read), s.redrive},
		{"POST", "/channel/redrive", onChannel(access.Admin), s.redrive},
		{"DELETE", "/channel/redrive", onChannel(access.Admin), s.redrive},
		{"POST", "/topic/apply", onAny(access.Admin), s.apply},
		{"GET", "/channel/seek", onChannel(access.Read), s.previewSeek},
		{"POST", "/channel/seek", onChannel(access.Admin), s.seek},
		{"GET", "/channel/peek", onChannel(access.Read), s.peek},
		{"POST", "/message/cancel", onTopic(access.Admin), s.removeMessage(step.ReqCancel)},
		{"POST", "/message/delete", onTopic(access.Admin), s.removeMessage(step.ReqDeleteMessage)},
		{"GET", "/topic/retention", onTopic(access.Read), s.topicSetting(state.RetentionSetting)},
		{"POST", "/topic/retention", onTopic(access.Admin), s.topicSetting(state.RetentionSetting)},
		{"DELETE", "/topic/retention", onTopic(access.Admin), s.topicSetting(state.RetentionSetting)},
		{"GET", "/topic/deduplication", onTopic(access.Read), s.topicSetting(state.DeduplicationSetting)},
		{"POST", "/topic/deduplication", onTopic(access.Admin), s.topicSetting(state.DeduplicationSetting)},
		{"DELETE", "/topic/deduplication", onTopic(access.Admin), s.topicSetting(state.DeduplicationSetting)},
		{"GET", "/channel/policy", onChannel(access.Read), s.channelSetting(policy.Name)},
		{"POST", "/channel/policy", onChannel(access.Admin), s.channelSetting(policy.Name)},
		{"DELETE", "/channel/policy", onChannel(access.Admin), s.channelSetting(policy.Name)},
	}
	mux := s.newRouter()
	for _, e := range endpoints {
		mux.handleMethod(e.method, e.path, e.need, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, e.handle) }))
	}
	mux.handle("/backup", onAll(access.Admin), s.backupHandler())
	mux.handle("/metrics", onAll(access.Metrics), s.metricsHandler())
	s.addDebugRoutes(mux)
	mux.handle("/", public, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		respond(w, nil, refuse(http.StatusNotFound, "NOT_FOUND"))
	}))
	return mux
}

// serve handles one request. It recovers from a panic and fails only that request, which is
// safe because handlers do not touch the broker's state machine.
func (s *httpAPI) serve(w http.ResponseWriter, r *http.Request, handle handler) {
	defer func() {
		if p := recover(); p != nil {
			s.cfg.Log.Error("HTTP handler panicked", "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
			respond(w, nil, refuse(http.StatusInternalServerError, "INTERNAL_ERROR"))
		}
	}()
	body := s.listeners.input.newUpload(w, r)
	defer body.share.end()
	// The handler gets a copy of the request with the wrapped body. If r.Body itself were
	// replaced, net/http would wait for the unread part of the body before it sent an error
	// response.
	metered := *r
	metered.Body = body
	data, err := handle(&metered)
	respond(w, data, err)
}

func respond(w http.ResponseWriter, data any, err error) {
	status, kind := http.StatusOK, "text/plain; charset=utf-8"
	var body []byte
	for x, ok := data.(warned); ok; x, ok = data.(warned) {
		for _, text := range x.warnings {
			addWarning(w, text)
		}
		data = x.data
	}
	if batch, ok := data.(brokerapi.BatchResults); ok && batch.Code != "" {
		status = incompleteStatus(batch)
	}
	var known *httpError
	switch {
	case errors.As(err, &known):
		status, data = known.Status, known
	case err != nil:
		status, data = http.StatusInternalServerError, &httpError{Code: "INTERNAL_ERROR", Detail: err.Error()}
	}
	switch data := data.(type) {
	case nil:
	case string:
		body = []byte(data)
	case plainError:
		status, body = data.status, []byte(data.text)
	default:
		kind = "application/json; charset=utf-8"
		if body, err = json.Marshal(data); err != nil {
			panic("server: encode an HTTP response: " + err.Error()) // cannot happen: responses hold only numbers, strings and bools
		}
		body = withWarnings(body, w.Header())
	}
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="pestle"`)
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("X-NSQ-Content-Type", "nsq; version=1.0")
	w.WriteHeader(status)
	_, _ = w.Write(body) // fails only if the client has disconnected
}

// replyError converts a failed reply to an HTTP error. It returns nil if the request
// succeeded.
func replyError(r step.Reply) error {
	if r.Code == "" {
		return nil
	}
	return &httpError{cmp.Or(nsq.Code(r.Code).Info().Status, http.StatusServiceUnavailable), r.Code, r.Text}
}

func (s *httpAPI) info(*http.Request) (any, error) {
	a := s.advertised
	return brokerapi.Info{
		Version: s.limits.Version, BroadcastAddress: a.Host, Hostname: a.Hostname,
		HTTPPort: int(a.HTTPPort), TCPPort: int(a.TCPPort),
		StartTime:              s.started.Unix(),
		StartTimeNS:            s.started.UnixNano(),
		MaxHeartbeatInterval:   s.limits.MaxHeartbeatMS * int64(time.Millisecond),
		MaxOutputBufferSize:    s.limits.MaxOutputBufferSize,
		MaxOutputBufferTimeout: s.limits.MaxOutputBufferTimeoutMS * int64(time.Millisecond),
		MaxDeflateLevel:        int(s.limits.DeflateLimit()),
		HTTPSPort:              s.listeners.httpsPort(),
	}, nil
}

// parameters parses the query string. Like nsqd, the server does not read parameters from
// the body.
func parameters(r *http.Request) (url.Values, error) {
	values, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "INVALID_REQUEST")
	}
	return values, nil
}

// name returns the topic or channel name in a query parameter. The caller passes the error
// code for an invalid name, because NSQ uses different codes on different endpoints.
func name(values url.Values, parameter, invalid string) (string, error) {
	if !values.Has(parameter) {
		return "", refuse(http.StatusBadRequest, "MISSING_ARG_"+strings.ToUpper(parameter))
	}
	name := values.Get(parameter)
	if !nsq.ValidName(name) {
		return "", refuse(http.StatusBadRequest, invalid)
	}
	return name, nil
}

// flag parses a boolean query parameter. The two boolean arguments are the results for an
// absent parameter and for a value that is neither true nor false.
func flag(values url.Values, parameter string, missing, other bool) bool {
	if !values.Has(parameter) {
		return missing
	}
	switch values.Get(parameter) {
	case "true", "1":
		return true
	case "false", "0":
		return false
	}
	return other
}

// manageTopic returns the handler for POST /topic/create, delete, empty, pause or unpause.
func (s *httpAPI) manageTopic(kind step.RequestKind) handler {
	return func(r *http.Request) (any, error) {
		values, err := parameters(r)
		if err != nil {
			return nil, err
		}
		topic, err := name(values, "topic", "INVALID_TOPIC")
		if err != nil {
			return nil, err
		}
		req := step.Request{Kind: kind, Topic: topic}
		if kind == step.ReqCreateTopic {
			if req.Partitions, err = partitionCount(values); err != nil {
				return nil, err
			}
		}
		_, err = s.ask(r.Context(), req)
		return nil, err
	}
}

// manageChannel returns the handler for POST /channel/delete, empty, pause or unpause.
func (s *httpAPI) manageChannel(kind step.RequestKind) handler {
	return func(r *http.Request) (any, error) {
		req, _, err := channelRequest(r, kind)
		if err != nil {
			return nil, err
		}
		_, err = s.ask(r.Context(), req)
		return nil, err
	}
}
