// Package crosssite recognises the HTTP requests that a web page of another site has caused. A
// page can call a server under the server's name, which the browser reveals in headers, or under
// the page's own name after pointing that at the server (DNS rebinding). The package only judges
// requests; each server words its own refusal.
//
//	hosts := crosssite.Hosts{"mq.example.com"}
//	crosssite.ForbidEmbedding(w.Header())
//	if crosssite.IsForeign(r) || !hosts.Include(r) {
//		http.Error(w, "forbidden", http.StatusForbidden)
//		return
//	}
package crosssite

import (
	"net/http"
	"net/url"
	"strings"
)

// IsForeign reports whether a browser says that another site has caused the request, whatever its
// method. Programs send none of the headers that tell.
func IsForeign(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	// Browsers send that header only over HTTPS and to loopback.
	if origin := r.Header.Get("Origin"); origin != "" {
		from, err := url.Parse(origin)
		return err != nil || from.Host == "" || !strings.EqualFold(from.Host, r.Host)
	}
	if referrer := r.Header.Get("Referer"); referrer != "" {
		// The port does not count, because programs send the header after a redirect to HTTPS.
		from, err := url.Parse(referrer)
		return err != nil || nameIn(from.Host) != NameOf(r)
	}
	return false
}

// IsLink reports whether a person has followed a link. The linking page cannot read the response,
// so a server may show a page to such a request although it is foreign.
func IsLink(r *http.Request) bool {
	if r.Method != http.MethodGet || r.Header.Get("Origin") != "" {
		return false
	}
	if destination := r.Header.Get("Sec-Fetch-Dest"); destination != "" {
		return destination == "document"
	}
	return strings.HasPrefix(r.Header.Get("Accept"), "text/html")
}

// ForbidEmbedding sets the headers that keep other sites from loading a response as a script, a
// style, an image or a frame. A page can make such a request without any sign of its origin.
func ForbidEmbedding(header http.Header) {
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("X-Frame-Options", "SAMEORIGIN")
}

// Guard returns a handler that refuses every foreign request, and every host name that is not in
// the empty Hosts. It is for a server that has no pages and no public name.
func Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ForbidEmbedding(w.Header())
		if IsForeign(r) || !(Hosts{}).Include(r) {
			http.Error(w, "this server answers no web page, and no request for a public host name", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
