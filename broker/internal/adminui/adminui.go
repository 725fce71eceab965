package adminui

import (
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"time"

	"pestle/internal/brokerapi"
	"pestle/internal/crosssite"
)

// Config configures a Handler. It needs Client, and one of Local, Brokers and Lookupds.
type Config struct {
	// Local is the HTTP API of the node that serves the UI. All changes go to it.
	Local http.Handler
	// Brokers and Lookupds are the HTTP addresses, as host:port or URL, of brokers and of
	// directories that list brokers. One node of a cluster is enough to find the others.
	Brokers, Lookupds []string

	Client          *http.Client  // reaches the brokers
	DirectoryClient *http.Client  // reaches the directories if no token is sent; the default is Client
	Timeout         time.Duration // limits each request for figures; the default is 5 s

	BasePath string // the path under which the UI is served; the default is /

	// AllowFrom lists the networks besides loopback, and AllowHosts the public host names, that may
	// use the UI although the brokers have no access list.
	AllowFrom  []netip.Prefix
	AllowHosts crosssite.Hosts
	// KnowsHost, if it is not nil, reports whether a request has one of the server's own names.
	KnowsHost func(*http.Request) bool
	// FlagPrefix starts the name of the flag "allow-from" in messages.
	FlagPrefix string

	// If AdminUsers is not empty, a change needs one of these names in the header UserHeader.
	AdminUsers []string
	UserHeader string
	// Notify is called after each successful change, if it is not nil. It must not block.
	Notify func(Change)
}

const defaultTimeout = 5 * time.Second

// contentPolicy allows only the UI's own files, and makes the browser refuse any attempt to
// turn a string into markup.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

//go:embed static
var files embed.FS

// Handler serves the admin UI.
type Handler struct {
	cfg    Config
	base   string // Config.BasePath without a final slash
	routes http.Handler

	mu    sync.Mutex
	hosts map[string]memory // by address

	samples map[sampled]sample
}

// New returns a Handler for the configuration.
func New(cfg Config) *Handler {
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	h := &Handler{cfg: cfg, base: strings.TrimSuffix("/"+strings.Trim(cfg.BasePath, "/"), "/"), hosts: map[string]memory{}, samples: map[sampled]sample{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { serveFile(w, r, "index.html") })
	mux.HandleFunc("GET /static/{file}", func(w http.ResponseWriter, r *http.Request) { serveFile(w, r, r.PathValue("file")) })
	mux.HandleFunc("GET /static/policykeys.js", servePolicyKeys)
	for _, page := range []string{"/topics", "/topics/", "/nodes", "/nodes/", "/counter", "/lookup"} {
		mux.HandleFunc("GET "+page, h.redirectToPage)
	}
	mux.Handle("GET /api/view", h.api((*visit).view))
	mux.Handle("GET /api/history", h.api((*visit).history))
	mux.Handle("GET /api/lookup", h.api((*visit).directories))
	mux.Handle("/api/broker/", h.api((*visit).forward))
	h.addNSQAdminAPI(mux)
	h.routes = http.StripPrefix(h.base, mux)
	return h
}

// ServeHTTP serves the paths under Config.BasePath.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", contentPolicy)
	header.Set("Referrer-Policy", "same-origin")
	crosssite.ForbidEmbedding(header)
	header.Set("Cache-Control", "no-store")
	if refusal := h.checkSite(r); refusal != nil {
		explain(w, r, refusal)
		return
	}
	switch path, inside := strings.CutPrefix(r.URL.Path, h.base+"/"); {
	case r.URL.Path == h.base || !inside && r.URL.Path == "/":
		http.Redirect(w, r, h.base+"/", http.StatusFound)
	case !inside:
		http.NotFound(w, r)
	case path == "ping":
		_, _ = w.Write([]byte("OK")) // fails only if the client has disconnected
	default:
		if refusal := h.admit(r); refusal != nil {
			explain(w, r, refusal)
			return
		}
		h.routes.ServeHTTP(w, r)
	}
}

// contentTypes does not depend on the machine's list of types, which may be wrong for scripts.
var contentTypes = map[string]string{"html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"}

func serveFile(w http.ResponseWriter, r *http.Request, name string) {
	content, err := fs.ReadFile(files, "static/"+name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	_, extension, _ := strings.Cut(name, ".")
	w.Header().Set("Content-Type", contentTypes[extension]+"; charset=utf-8")
	_, _ = w.Write(content) // fails only if the client has disconnected
}

// redirectToPage keeps links to nsqadmin's pages working. The UI has its path in the fragment.
func (h *Handler) redirectToPage(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Location", h.base+"/#"+(&url.URL{Path: r.URL.Path}).EscapedPath())
	w.WriteHeader(http.StatusFound)
}

// apiError is an error response, in the form that the brokers use.
type apiError brokerapi.Error

func (e *apiError) Error() string { return cmp.Or(e.Detail, e.Code) }

// statusOf returns the HTTP status of an error response, or 0 for any other error.
func statusOf(err error) int {
	if known, ok := errors.AsType[*apiError](err); ok {
		return known.Status
	}
	return 0
}

// denied reports whether an error is a refusal of the visitor's credentials.
func denied(err error) bool {
	return statusOf(err) == http.StatusUnauthorized || statusOf(err) == http.StatusForbidden
}

// api returns a handler that responds with the result of handle as JSON.
func (h *Handler) api(handle func(*visit) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data, err := handle(&visit{Handler: h, request: r, trusted: h.distrust(r) == nil})
		respond(w, data, err)
	})
}

func respond(w http.ResponseWriter, data any, err error) {
	status := http.StatusOK
	if err != nil {
		known := &apiError{http.StatusBadGateway, "UPSTREAM_ERROR", err.Error()}
		errors.As(err, &known)
		status, data = known.Status, known
	}
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(data) // fails only if the client has disconnected
}
