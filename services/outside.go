package services

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/form"
)

// This file handles the calls of a Compose project to hosts outside it.

const (
	outsideKey     = "application.outside"
	effectCallsKey = "application.effects.calls"

	maxCallPattern      = 500
	maxOutsideResponses = 200
	maxOutsideBody      = 1 << 20

	okStatus, lastStatus = 200, 599
)

// MailMethod takes the place of an HTTP method for a mail.
const MailMethod = "MAIL"

// CallPattern selects outgoing calls, as in "POST api.stripe.com/v1/*" or "MAIL *". A * stands for any
// text, and as the method for any method of HTTP. Without a path, it selects every path.
type CallPattern string

// OutsideResponse is the answer to some HTTP requests to hosts outside a Compose project.
type OutsideResponse struct {
	To      CallPattern       `json:"to"`                // The requests that get it, such as "POST api.stripe.com/v1/*".
	Status  int               `json:"status"`            // The HTTP status.
	Body    string            `json:"body,omitempty"`    // The body, in which {new_id} becomes an id that no other response has.
	Headers map[string]string `json:"headers,omitempty"` // The headers, whose values can have {new_id} too.
}

func outsideKeys() []form.Key {
	return []form.Key{
		{
			Path: effectCallsKey, Shape: form.Text, Hi: maxCallPattern,
			About: `The calls of a Compose project to outside hosts that are its effects, such as "POST api.stripe.com/v1/charges", or "MAIL *" for mail. A * stands for any text, and the port and the query do not count. ` +
				"A call is one effect of each input whose id it contains. Calls to one URL with one idempotency key are one effect. Mail may repeat, so its guarantee must be at-least-once.",
		},
		{
			Path: outsideKey, Shape: form.Any, Form: "a mapping of calls to responses",
			About: `The responses to a Compose project's HTTP requests to outside hosts, as in {"GET api.example.org/rates/*": '{"rate": 2}'}. The calls are written as in application.effects.calls, and the first match applies. ` +
				"A response is a body, or a mapping with status, body and headers. Pestle replaces {new_id} with a fresh id. Any other request gets 200 and a JSON object with an id.",
		},
	}
}

func (p CallPattern) parts() (method, host, path string) {
	method, url, _ := strings.Cut(string(p), " ")
	host, path, hasPath := strings.Cut(url, "/")
	if !hasPath {
		path = "*"
	}
	return method, strings.ToLower(host), "/" + path
}

// IsMail reports whether the pattern selects mail.
func (p CallPattern) IsMail() bool {
	method, _, _ := p.parts()
	return method == MailMethod
}

// Matches reports whether the pattern selects a call. The host is in lower case and has no port, and
// the path has no query. The empty pattern selects nothing.
func (p CallPattern) Matches(method, host, path string) bool {
	wantedMethod, wantedHost, wantedPath := p.parts()
	if method == MailMethod {
		return p.IsMail() && matchesStars(wantedHost, host)
	}
	hasMethod := wantedMethod == method || wantedMethod == "*"
	return hasMethod && matchesStars(wantedHost, host) && matchesStars(wantedPath, path)
}

// MatchesHost reports whether the pattern selects some calls to a host, which is written as for Matches.
func (p CallPattern) MatchesHost(host string) bool {
	_, wanted, _ := p.parts()
	return matchesStars(wanted, host)
}

// matchesStars reports whether a text fits a pattern in which each * stands for any text.
func matchesStars(pattern, text string) bool {
	parts := strings.Split(pattern, "*")
	rest, begins := strings.CutPrefix(text, parts[0])
	if !begins || len(parts) == 1 {
		return begins && rest == ""
	}
	for _, part := range parts[1 : len(parts)-1] {
		_, after, found := strings.Cut(rest, part)
		if !found {
			return false
		}
		rest = after
	}
	return strings.HasSuffix(rest, parts[len(parts)-1])
}

// flaw returns a clause that says why the pattern is invalid, or "".
func (p CallPattern) flaw() string {
	method, host, _ := p.parts()
	isMethod := method == "*" || method != "" && strings.Trim(method, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
	hasTwoWords := strings.Count(string(p), " ") == 1 && !strings.ContainsFunc(string(p), form.IsControl)
	switch {
	case !isMethod || !hasTwoWords || host == "" || len(p) > maxCallPattern:
		return `must be a method in capitals, a space, and a host with an optional path, such as "POST api.stripe.com/v1/*" or "MAIL *"`
	case strings.Contains(host, ":") || strings.Contains(string(p), "?"):
		return "must have no scheme, port or query; write only the host and the path"
	case p.IsMail() && strings.Contains(string(p), "/"):
		return "must have no path, because it selects mail"
	case !strings.ContainsAny(host, ".*"):
		return "must name a host outside the project, whose name has a dot; Pestle does not read the calls between services"
	}
	return ""
}

// flaw returns a clause that says why the response is invalid, or "".
func (o OutsideResponse) flaw() string {
	for _, name := range slices.Sorted(maps.Keys(o.Headers)) {
		if name == "" || strings.ContainsAny(name, " :") || strings.ContainsFunc(name+o.Headers[name], form.IsControl) {
			return fmt.Sprintf("has the invalid header %.64q", name)
		}
	}
	switch {
	case o.To.IsMail():
		return "selects mail, which is always accepted; remove it"
	case o.Status < okStatus || o.Status > lastStatus:
		return fmt.Sprintf("must have a status in %d..%d", okStatus, lastStatus)
	case len(o.Body) > maxOutsideBody:
		return fmt.Sprintf("must have a body of at most %d bytes", maxOutsideBody)
	}
	return o.To.flaw()
}

// outsideResponses reads the key application.outside.
func (r *reader) outsideResponses(n *form.Node) (list []OutsideResponse) {
	entries, ok := n.Entries()
	if n != nil && !ok {
		r.Fail(outsideKey, `must be a mapping of calls to responses, such as {"GET api.example.org/*": '{"rate": 2}'}`)
	}
	for _, e := range entries {
		at := form.Join(outsideKey, e.Name)
		response := r.outsideResponse(at, e)
		r.Where[at] = e.Where
		if slices.ContainsFunc(list, func(earlier OutsideResponse) bool { return earlier.To == response.To }) {
			r.Fail(at, "appears twice; remove one of them")
		}
		if why := response.flaw(); why != "" {
			r.Fail(at, "%s", why)
		}
		list = append(list, response)
	}
	return list
}

func (r *reader) outsideResponse(at string, e form.Entry) OutsideResponse {
	response := OutsideResponse{To: CallPattern(e.Name), Status: okStatus}
	fields, isMapping := e.Value.Entries()
	if !isMapping {
		response.Body = r.responseBody(at, e.Value)
	}
	for _, field := range fields {
		path := form.Join(at, field.Name)
		r.Where[path] = field.Where
		switch field.Name {
		case "status":
			status, _ := form.ParseInt(r.Single(path, field.Value)) // 0 is out of range
			response.Status = int(status)
		case "body":
			response.Body = r.responseBody(path, field.Value)
		case "headers":
			response.Headers = r.responseHeaders(path, field.Value)
		default:
			r.Fail(path, `is not one of status, body and headers; put a body of JSON in quotes, as in '{"rate": 2}'`)
		}
	}
	return response
}

func (r *reader) responseBody(path string, n *form.Node) string {
	r.Where[path] = n.Where()
	body, ok := n.Scalar()
	if !ok {
		r.Fail(path, `must be a text; put JSON in quotes, as in '{"rate": 2}', and write "" for an empty body`)
	}
	return body
}

func (r *reader) responseHeaders(path string, n *form.Node) map[string]string {
	if _, isMapping := n.Entries(); !isMapping {
		r.Fail(path, "must be a mapping of names to single values")
		return nil
	}
	return r.Mapping(path, n)
}

// outsideContradiction returns the first invalid key about outgoing calls, and a clause that says why.
// project is nil without a Compose project. a may be nil.
func (a *Application) outsideContradiction(project *Project) (key, why string) {
	for i, e := range a.effects() {
		if e.Calls == "" {
			continue
		}
		at := applicationKey + "." + a.effectKey(i)
		if why := cmp.Or(whyUnanswered(project), e.Calls.flaw()); why != "" {
			return at + ".calls", why
		}
		mayRepeat := !a.repeatsCount() || e.Guarantee == history.EffectsAtLeastOnce && a.Guarantee != e.Guarantee
		if e.Calls.IsMail() && !mayRepeat {
			return at + ".calls", mailRepeats(e)
		}
	}
	switch {
	case a == nil || len(a.Outside) == 0:
		return "", ""
	case whyUnanswered(project) != "":
		return outsideKey, whyUnanswered(project)
	case len(a.Outside) > maxOutsideResponses:
		return outsideKey, fmt.Sprintf("must have at most %d responses", maxOutsideResponses)
	}
	for _, response := range a.Outside {
		if why := response.flaw(); why != "" {
			return outsideKey, fmt.Sprintf("has the entry %.64q, which %s", response.To, why)
		}
	}
	return "", ""
}

// whyUnanswered returns a clause that says why Pestle cannot answer outgoing calls, or "". project may be nil.
func whyUnanswered(project *Project) string {
	switch {
	case project == nil:
		return "needs a Compose project, in whose copy Pestle answers the outgoing calls; add compose.files"
	case project.ReachesNetwork:
		return "cannot be used while compose.allow has network, because the calls then reach the real hosts; remove one of them"
	}
	return ""
}

// mailRepeats returns the clause that rejects a promise not to repeat an effect that is mail.
func mailRepeats(e Effect) string {
	const why = "selects mail, which any sender repeats after a lost reply; "
	if e.Name != "" && e.Guarantee != history.EffectsAtLeastOnce {
		return why + "give this effect the guarantee at-least-once"
	}
	return why + "set application.guarantee to at-least-once, and promise no no-repeat"
}

// OutsideCalls returns the responses to the service's calls to outside hosts, and the calls that are its effects.
func (p Plan) OutsideCalls() (responses []OutsideResponse, effects []CallPattern) {
	for _, e := range p.Effects() {
		if e.Calls != "" {
			effects = append(effects, e.Calls)
		}
	}
	return p.Application.Outside, effects
}
