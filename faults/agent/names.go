package agent

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
)

// Names says which host names a pod looks up at a server of the harness. All others still go to the
// name server of the container engine.
type Names struct {
	Server  netip.AddrPort `json:"server"`            // answers for the outside names, over UDP
	Inside  []string       `json:"inside,omitempty"`  // the project's own names
	Domains []string       `json:"domains,omitempty"` // domains in which every name is the project's own
}

// IsOutside reports whether a name, which may end with a dot, is not the project's own. A name with a
// single label is never outside, and neither is that of a reverse lookup.
func (n Names) IsOutside(name string) bool {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	isName := func(own string) bool { return strings.EqualFold(own, name) }
	hasName := func(domain string) bool {
		return strings.HasSuffix(name, "."+strings.ToLower(strings.TrimSuffix(domain, ".")))
	}
	isReserved := hasName("arpa") || hasName("localhost")
	return strings.Contains(name, ".") && !isReserved && !slices.ContainsFunc(n.Inside, isName) && !slices.ContainsFunc(n.Domains, hasName)
}

func (n *Names) validate() error {
	if n == nil || !n.Server.Addr().Is4() || n.Server.Port() == 0 {
		return errors.New("resolve: the request needs the IPv4 address and the port of a name server")
	}
	return nil
}
