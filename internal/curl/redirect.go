package curl

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// This file follows redirects, as curl --location does. It stays on the request's own server, so that a
// login's secrets go nowhere else.

const mostRedirects = 20

// exchange makes a request and, if follows is set, those to which it is redirected. It adds the cookies
// of the redirects to cookies.
func (p *Preparation) exchange(r *http.Request, follows bool, cookies map[string]string) (*http.Response, error) {
	for range mostRedirects {
		response, err := p.transport.RoundTrip(r)
		if err != nil || !follows {
			return response, err
		}
		r = redirected(r, response)
		if r == nil {
			return response, nil
		}
		response.Body.Close()
		for _, cookie := range response.Cookies() {
			cookies[cookie.Name] = cookie.Value
		}
		replaceCookies(r, cookies)
	}
	return nil, fmt.Errorf("it was redirected %d times", mostRedirects)
}

// redirected returns the request that a response asks for on the same server, or nil.
func redirected(r *http.Request, response *http.Response) *http.Request {
	location := response.Header.Get("Location")
	to, err := r.URL.Parse(location)
	if location == "" || err != nil {
		return nil
	}
	isSameServer := to.Scheme == r.URL.Scheme && (to.Host == r.URL.Host || to.Host == r.Host)
	if !isSameServer {
		return nil
	}
	to.Host = r.URL.Host // the server knows itself by the Host header
	next := r.Clone(r.Context())
	next.URL = to
	switch response.StatusCode {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther:
		next.Method = http.MethodGet
		next.ContentLength = 0
		next.Body = nil
		next.GetBody = nil
		next.Header.Del("Content-Type")
	case http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		if r.GetBody != nil {
			next.Body, _ = r.GetBody() // the body is in memory
		}
	default:
		return nil
	}
	return next
}

// replaceCookies gives a request some cookies, in place of those with the same names.
func replaceCookies(r *http.Request, cookies map[string]string) {
	own := r.Cookies()
	r.Header.Del("Cookie")
	for _, cookie := range own {
		if _, isReplaced := cookies[cookie.Name]; !isReplaced {
			r.AddCookie(cookie)
		}
	}
	addCookies(r, cookies)
}

func addCookies(r *http.Request, cookies map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(cookies)) {
		r.AddCookie(&http.Cookie{Name: name, Value: cookies[name]})
	}
}
