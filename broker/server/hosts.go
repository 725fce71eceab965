package server

import (
	"net/http"
	"slices"

	"pestle/broker/internal/access"
	"pestle/internal/crosssite"
)

// This file keeps web pages of other sites from using a visitor's browser against the node.

// ownHosts returns the names under which the node serves requests that have no credentials.
func (s *httpAPI) ownHosts() crosssite.Hosts {
	cfg := s.cfg
	hosts := slices.Concat(cfg.AllowHosts, []string{s.advertised.Host, s.advertised.Hostname, cfg.TCPAddress, cfg.HTTPAddress, cfg.TLS.HTTPSAddress, cfg.PeerAddress})
	for _, m := range cfg.Core.Cluster {
		if m.ID == cfg.Core.Node {
			hosts = append(hosts, m.Address)
		}
	}
	return hosts
}

// knowsHost reports whether a request names the node. Over HTTPS, the names of its certificate count too.
func (s *httpAPI) knowsHost(r *http.Request) bool {
	return s.hosts.Include(r) || access.IsCertifiedName(s.cfg.TLS.Certificates, r)
}

// identify returns the client of a request, or else a refusal and the reason for the log. Under a
// name that another site may have pointed at the node, only credentials give any access.
func (s *httpAPI) identify(need rule, r *http.Request) (who *access.Identity, refusal, reason error) {
	known := s.knowsHost(r)
	switch {
	case crosssite.IsForeign(r):
		refusal = &httpError{http.StatusForbidden, "CROSS_SITE", access.CrossSiteText}
	case s.cfg.Access == nil && !known:
		refusal = &httpError{http.StatusForbidden, "UNKNOWN_HOST", access.UnknownHostText(r, "--allow-host")}
	case s.cfg.Access == nil && need != public && r.URL.Path != "/cluster" && s.engine.unguarded.Load(): // other nodes need its status
		refusal = &httpError{http.StatusServiceUnavailable, "ACCESS_FILE_BROKEN", unguardedText}
	case s.cfg.Access == nil:
	case need == public && (known || isProbe(r.URL.Path) || r.URL.Path == "/ping"): // a load balancer's check has no token
	default:
		if who, reason = s.cfg.Access.Identify(r.Context(), access.CredentialsOf(r)); reason != nil {
			return nil, credentialsError(reason), reason
		}
		if !known && who.Kind == access.Anonymous {
			refusal = &httpError{http.StatusUnauthorized, "UNAUTHORIZED", "this request needs a token; without one, " + access.UnknownHostText(r, "--allow-host")}
		}
	}
	if refusal != nil {
		return nil, refusal, withDetail(refusal)
	}
	return who, nil, nil
}
