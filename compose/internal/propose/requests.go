package propose

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file turns routes into curl commands.

var (
	listenPort  = regexp.MustCompile(`(?:--port[= ]|\s-p |0\.0\.0\.0:|\s:|server\.port=)(\d{2,5})\b`)
	portNumber  = regexp.MustCompile(`^(\d{2,5})(/tcp)?$`)
	otherPorts  = []string{"22", "2345", "5005", "5678", "9229", "50051"} // SSH, debuggers and gRPC
	sideRoute   = regexp.MustCompile(`(?i)test|debug|admin|retry|replay|requeue|reset|cancel|log-?(in|out)|sign-?in|token|refresh`)
	loginRoute  = regexp.MustCompile(`(?i)/(log-?in|sign[-_]?in|token|sessions?)/?$`)
	signUpRoute = regexp.MustCompile(`(?i)/(register|sign[-_]?up)/?$`)
	tokenField  = regexp.MustCompile(`\b(access_token|accessToken)\b`)
	refersTo    = regexp.MustCompile(`^(\w+?)(?:_id|Id|ID)$`)
	storesRow   = regexp.MustCompile(`(?i)\.(add|save|create|commit)!?\(|INSERT INTO`)
)

// port returns the port at which the service seems to serve HTTP, or "".
func (s Service) port() string {
	candidates := slices.Concat([]string{find(listenPort, s.Startup), s.Env["PORT"], s.Env["SERVER_PORT"], s.Env["HTTP_PORT"]}, s.Ports)
	for _, candidate := range candidates {
		if port := find(portNumber, candidate); port != "" && !slices.Contains(otherPorts, port) {
			return port
		}
	}
	return ""
}

func (s Service) requests() (list []Proposal) {
	if s.Worker && s.port() == "" {
		return nil
	}
	for _, t := range s.Code {
		for _, r := range t.routes() {
			list = append(list, s.propose(t, r))
		}
	}
	return list
}

func (s Service) propose(t *Tree, r route) Proposal {
	c := conversation{service: s, tree: t}
	c.logIn(r)
	c.send(c.createReferred(r))
	p := Proposal{Service: s.Name, Examples: c.examples, Notes: c.notes, Source: "POST " + r.path + " in " + t.describe(r.place), rank: rankRoute}
	if r.distance < noQueue {
		p.Source += ", which seems to enqueue work"
		p.rank = rankQueuingRoute
	}
	signs := []struct {
		holds  bool
		weight int
	}{
		{strings.Contains(squeezed(path.Dir(r.file.path)), squeezed(s.Name)), 15}, // in a repository of several services
		{s.port() == "", -15},
		{s.Worker, -10},
		{r.upload, -20},
		{sideRoute.MatchString(r.path), -20},
		{strings.Contains(r.path, "{"), -10},
		{len(r.fields) == 0, -8},
		{storesRow.MatchString(textOf(r.handler)), 4},
	}
	p.rank -= r.distance + len(c.notes)
	for _, sign := range signs {
		if sign.holds {
			p.rank += sign.weight
		}
	}
	return p
}

// conversation collects the requests that lead to one piece of work.
type conversation struct {
	service  Service
	tree     *Tree
	token    string // the placeholder for the token of a login, or ""
	examples []string
	notes    []string
}

func (c *conversation) note(sentence string) {
	if !slices.Contains(c.notes, sentence) {
		c.notes = append(c.notes, sentence)
	}
}

// first returns the first route without parameters whose path matches.
func (c *conversation) first(pattern *regexp.Regexp) (route, bool) {
	for _, r := range c.tree.routes() {
		if pattern.MatchString(r.path) && !strings.Contains(r.path, "{") {
			return r, true
		}
	}
	return route{}, false
}

func isAuthorization(header string) bool { return strings.EqualFold(header, "authorization") }

// logIn signs up and logs in, if a route needs a token and the service has routes for both.
func (c *conversation) logIn(r route) {
	signUp, canSignUp := c.first(signUpRoute)
	login, canLogIn := c.first(loginRoute)
	if !slices.ContainsFunc(r.headers, isAuthorization) || !canSignUp || !canLogIn {
		return
	}
	for _, step := range []route{signUp, login} {
		step.headers = nil
		c.send(step)
	}
	c.token = "{answer." + cmp.Or(find(tokenField, textOf(login.handler)), "token") + "}"
}

// createReferred sends the request that creates what a route refers to, such as the order of an
// order_id. It returns the route with the id from that answer.
func (c *conversation) createReferred(r route) route {
	const answer = "{answer.id}"
	create := func(name string) bool {
		noun := find(refersTo, name)
		other, found := c.first(regexp.MustCompile(`(?i)/` + noun + `(e?s)?/?$`))
		if noun == "" || !found || other.path == r.path {
			return false
		}
		c.send(other)
		return true
	}
	for _, name := range findAll(pathParameter, r.path) {
		if create(name) {
			r.path = strings.Replace(r.path, "{"+name+"}", answer, 1)
			return r
		}
	}
	r.fields = slices.Clone(r.fields)
	for i, f := range r.fields {
		if create(f.name) {
			r.fields[i].choice = answer
			if strings.HasPrefix(f.value(), `"`) {
				r.fields[i].choice = `"` + answer + `"`
			}
			break
		}
	}
	return r
}

func (c *conversation) send(r route) {
	words := []string{"curl"}
	for _, name := range r.headers {
		words = append(words, "-H", name+": "+c.headerValue(name))
	}
	switch {
	case len(r.fields) == 0:
		words = append(words, "-X", "POST")
		c.note("The body of " + r.path + " was not found; add one with -d, and write {id} in one of its texts.")
	case r.form:
		words = append(words, "-d", formBody(r.fields))
	default:
		words = append(words, "-H", "Content-Type: application/json", "-d", jsonObject(r.fields))
	}
	if r.upload {
		c.note("The request to " + r.path + " seems to need a file.")
	}
	filled := pathParameter.ReplaceAllStringFunc(r.path, func(parameter string) string {
		word := strings.ToUpper(strings.Trim(parameter, "{}"))
		c.note("Replace " + word + " in the path.")
		return word
	})
	address := "http://" + c.service.Name + ":" + cmp.Or(c.service.port(), r.port) + filled
	c.examples = append(c.examples, commandLine(append(words, address)...))
}

// headerValue returns a header's value. For a secret, that is the name of the service's variable.
func (c *conversation) headerValue(header string) string {
	wanted, scheme := squeezed(strings.TrimPrefix(strings.ToLower(header), "x-")), ""
	switch {
	case strings.Contains(wanted, "idempotency"):
		return "{id}"
	case isAuthorization(header) && c.token != "":
		return "Bearer " + c.token
	case isAuthorization(header):
		wanted = "apitoken"
		scheme = "Bearer "
	}
	for _, name := range slices.Sorted(maps.Keys(c.service.Env)) {
		own := strings.TrimPrefix(strings.TrimPrefix(squeezed(name), "app"), "test") // a longer name is probably another party's
		if (own == wanted || squeezed(name) == wanted) && reference.MatchString(name) {
			return scheme + "${" + name + "}"
		}
	}
	word := strings.ToUpper(strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(header), "x-"), "-", "_"))
	c.note("Replace " + word + " with a value that " + c.service.Name + " accepts when its stores are new.")
	return scheme + word
}
