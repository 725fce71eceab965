package crosssite

import (
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Hosts lists the public names of a server. An entry may have a port, which does not count.
type Hosts []string

// privateSuffixes end the names that nobody can register, such as those of Kubernetes.
var privateSuffixes = []string{".localhost", ".local", ".internal", ".svc"}

// Include reports whether the request names a host that another site cannot have pointed at the
// server: an IP address, a name without a dot or with a private suffix, or a listed name.
func (h Hosts) Include(r *http.Request) bool {
	name := NameOf(r)
	if _, err := netip.ParseAddr(name); err == nil || !strings.Contains(name, ".") {
		return true
	}
	return slices.ContainsFunc(privateSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) ||
		slices.ContainsFunc(h, func(listed string) bool { return nameIn(listed) == name })
}

// NameOf returns the host that a request names, in lower case, without its port and final dot.
func NameOf(r *http.Request) string { return nameIn(r.Host) }

func nameIn(address string) string {
	return strings.ToLower(strings.TrimSuffix((&url.URL{Host: address}).Hostname(), "."))
}
