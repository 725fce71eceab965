package adminui

import (
	"fmt"
	"html"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"pestle/broker/internal/access"
	"pestle/internal/crosssite"
)

// checkSite returns the reason why a request may be the work of another site, or nil. Any site can
// make its own name resolve to this machine, and the browser then treats the UI as part of that site.
func (h *Handler) checkSite(r *http.Request) *apiError {
	isAPI := strings.HasPrefix(r.URL.Path, h.base+"/api/")
	if crosssite.IsForeign(r) && (isAPI || !crosssite.IsLink(r)) {
		return &apiError{http.StatusForbidden, "CROSS_SITE", access.CrossSiteText}
	}
	if h.knowsHost(r) {
		return nil
	}
	v := &visit{Handler: h, request: r}
	addresses, _ := v.seeds() // a directory that fails only shortens the list
	switch {
	case !slices.ContainsFunc(addresses, v.protected):
		return &apiError{http.StatusForbidden, "UNKNOWN_HOST", access.UnknownHostText(r, "--allow-host")}
	case isAPI && !slices.ContainsFunc(addresses, v.isIdentifiedAt): // the brokers may grant something to anonymous clients
		return &apiError{http.StatusUnauthorized, "UNAUTHORIZED", "this request needs a valid token; without one, " + access.UnknownHostText(r, "--allow-host")}
	}
	return nil
}

// knowsHost reports whether the request names a host that no other site can have pointed here.
func (h *Handler) knowsHost(r *http.Request) bool {
	return h.cfg.AllowHosts.Include(r) || h.cfg.KnowsHost != nil && h.cfg.KnowsHost(r)
}

// isIdentifiedAt reports whether a broker accepts the visitor's credentials.
func (v *visit) isIdentifiedAt(address string) bool {
	var who identity
	return v.get(address, "/whoami", nil, &who) == nil && who.Kind != "anonymous"
}

// admit returns the reason why a visitor is refused, or nil if it may be served.
func (h *Handler) admit(r *http.Request) *apiError {
	refusal := h.distrust(r)
	if refusal == nil {
		return nil
	}
	v := &visit{Handler: h, request: r}
	addresses, _ := v.seeds() // a directory that fails only shortens the list
	if slices.ContainsFunc(addresses, v.protected) {
		return nil
	}
	return refusal
}

// distrust returns the reason why a request may not reach brokers that have no access list, or
// nil if it may.
func (h *Handler) distrust(r *http.Request) *apiError {
	const remedy = "Give the brokers an access list that requires a token for administration, "
	client, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero address is in no network
	ip := client.Addr().Unmap().WithZone("")
	// A reverse proxy on this machine makes every visitor look local.
	proxied := slices.ContainsFunc([]string{"Forwarded", "X-Forwarded-For", "X-Real-Ip"}, func(name string) bool { return r.Header.Get(name) != "" })
	if !slices.ContainsFunc(h.cfg.AllowFrom, func(p netip.Prefix) bool { return p.Contains(ip) }) && (proxied || !ip.IsLoopback()) {
		from := "from " + ip.String()
		if proxied {
			from = "through a proxy at " + ip.String()
		}
		return &apiError{http.StatusForbidden, "LOOPBACK_ONLY", fmt.Sprintf(
			"The admin UI is served only to this machine, because nothing else would keep a visitor from reading and deleting messages. Your request came %s. "+
				remedy+"use an SSH tunnel, or trust the address with %sallow-from.", from, h.cfg.FlagPrefix)}
	}
	if !h.knowsHost(r) {
		return &apiError{http.StatusForbidden, "UNKNOWN_HOST", access.UnknownHostText(r, "--allow-host")}
	}
	return nil
}

// explain responds with a refusal, as a page if a person is going to see it.
func explain(w http.ResponseWriter, r *http.Request, refusal *apiError) {
	if !strings.Contains(r.Header.Get("Accept"), "text/html") {
		respond(w, nil, refusal)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(refusal.Status)
	fmt.Fprintf(w, `<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">`+
		"<title>Pestle admin</title><h1>The admin UI is not available from here</h1><p>%s</p></html>\n", html.EscapeString(refusal.Detail))
}

// identity is the response to GET /whoami.
type identity struct {
	Protected bool     `json:"protected"` // the broker has access control
	Kind      string   `json:"kind"`
	Name      string   `json:"name"`
	Allow     []string `json:"allow"`
}

// protectionLifetime is how long the answer of a broker about its access control is used.
const protectionLifetime = 5 * time.Second

// protected reports whether the broker at an address requires credentials for administration,
// and grants nothing to this process's own certificate, which every visitor would share. A
// broker that does not answer keeps its last answer.
func (v *visit) protected(address string) bool {
	known := v.recall(address)
	if address != local && time.Since(known.checked) < protectionLifetime {
		return known.protected
	}
	stranger := &visit{Handler: v.Handler, request: (&http.Request{RemoteAddr: v.request.RemoteAddr}).WithContext(v.request.Context()), trusted: true}
	var who identity
	err := stranger.get(address, "/whoami", nil, &who)
	if err != nil && statusOf(err) == 0 {
		return known.protected
	}
	administers := slices.ContainsFunc(who.Allow, func(grant string) bool {
		permissions, _, _ := strings.Cut(grant, ":")
		return strings.Contains(permissions, "admin")
	})
	protected := statusOf(err) == http.StatusUnauthorized || who.Protected && !administers && (who.Kind == "anonymous" || len(who.Allow) == 0)
	v.remember(address, func(m *memory) { m.protected, m.checked = protected, time.Now() })
	return protected
}

// user returns the name that an authenticating proxy has put in the request.
func (v *visit) user() string {
	if v.cfg.UserHeader == "" {
		return ""
	}
	return v.request.Header.Get(v.cfg.UserHeader)
}

// readOnly reports whether Config.AdminUsers keeps the visitor from making changes.
func (v *visit) readOnly() bool {
	return len(v.cfg.AdminUsers) > 0 && !slices.Contains(v.cfg.AdminUsers, v.user())
}
