package access

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"strings"

	"pestle/internal/certs"
	"pestle/internal/crosssite"
)

// CredentialsOf returns the credentials of an HTTP request. The secret is a bearer token, or
// the password of basic authentication, which is all that some tools can send.
func CredentialsOf(r *http.Request) Credentials {
	c := Credentials{TLS: r.TLS}
	c.RemoteIP, _, _ = net.SplitHostPort(r.RemoteAddr)
	if user, password, ok := r.BasicAuth(); ok {
		c.Secret = cmp.Or(password, user)
	} else if scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		c.Secret = strings.TrimSpace(secret)
	}
	return c
}

// Changes reports whether a request has a method that may change state.
func Changes(r *http.Request) bool {
	return r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions
}

// CrossSiteText is the detail of the error CROSS_SITE.
const CrossSiteText = "a web page of another site may not use this server; send the request from a server or a command line, or type the address into the browser"

// UnknownHostText returns the detail of the error UNKNOWN_HOST, which names the flag that avoids it.
func UnknownHostText(r *http.Request, flag string) string {
	return fmt.Sprintf("the name %.100q is not served, because another site could have pointed it at this machine; use an IP address, or start the server with %s and that name",
		crosssite.NameOf(r), flag)
}

// IsCertifiedName reports whether a request came over HTTPS, for a name of the server's
// certificate. The store may be nil.
func IsCertifiedName(store *certs.Store, r *http.Request) bool {
	if r.TLS == nil || store == nil {
		return false
	}
	own := store.Current().Certificate
	return own != nil && own.Leaf.VerifyHostname(crosssite.NameOf(r)) == nil
}
