package propose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file has what the routes of all frameworks share.

// route is a path that accepts POST.
type route struct {
	place
	path    string
	port    string    // the framework's default
	handler []excerpt // the code that handles a request
	guards  string    // the code that names its middleware

	request
	distance int // the number of calls between the handler and a queue, or noQueue
}

// request is what a route seems to expect.
type request struct {
	fields  []field
	headers []string
	form    bool // the body is a form, and not JSON
	upload  bool // it has a file
}

// noQueue is the distance of a route that does not seem to enqueue work.
const noQueue = 4

var (
	enqueues = regexp.MustCompile(`\.(delay|apply_async|send_task|kiq|defer|defer_async|perform_(async|later|in|at)|deliver_later|convertAndSend|basic_publish|sendToQueue|send_and_wait|WriteMessages|xadd|XAdd|[lr]push|[LR]Push|add_job|addJob)\b|` +
		`(?i:\b\w*(enqueue|publish|produce)(_\w+|Msg|Message|Async|Event|WithContext|Sync|Context|Job)?\(|outbox|` +
		`(queue|producer|kafka|template|boss|sqs|client|river)\w*\.(add|addBulk|send|send_?message|emit|InsertTx)\()|SendMessageCommand|\basync_task\(`)
	acceptsLater  = regexp.MustCompile(`\b202\b|_202_|StatusAccepted|\bACCEPTED\b|:accepted\b`)
	pathParameter = regexp.MustCompile(`\(\?P<(\w+)>[^)]*\)|\{(\w+)(?::[^}]*)?\}|<(?:\w+:)?(\w+)>|:(\w+)`)
	plainPath     = regexp.MustCompile(`^[\w/{}.~-]*$`)
	slashes       = regexp.MustCompile(`//+`)
)

// joinPath joins the parts of a route, and writes its parameters as {name}.
func joinPath(parts ...string) string {
	parts = slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" })
	joined := slashes.ReplaceAllString("/"+strings.Join(parts, "/"), "/")
	return pathParameter.ReplaceAllString(joined, "{$1$2$3$4}")
}

func (t *Tree) findRoutes() []route {
	list := slices.Concat(t.decoratedRoutes(), t.djangoRoutes(), t.expressRoutes(), t.nestRoutes(), t.goRoutes(), t.springRoutes(), t.railsRoutes())
	list = slices.DeleteFunc(list, func(r route) bool { return !plainPath.MatchString(r.path) })
	list = list[:min(len(list), mostMatches)]
	for i := range list {
		list[i].distance = t.distanceToQueue(list[i].handler)
		list[i].request = t.requestOf(list[i])
		if t.isAmbiguous(list[i].handler) {
			list[i].fields = nil
		}
	}
	for _, documented := range t.documentedRoutes() { // a document knows the request best, and the code knows the queue
		i := slices.IndexFunc(list, func(r route) bool { return shapeOf(r.path) == shapeOf(documented.path) })
		switch {
		case i < 0:
			list = append(list, documented)
		case len(documented.fields) > 0:
			documented.distance = min(documented.distance, list[i].distance)
			documented.port = list[i].port
			documented.handler = list[i].handler
			list[i] = documented
		}
	}
	return list
}

// shapeOf returns a path without the names of its parameters.
func shapeOf(path string) string {
	return strings.TrimSuffix(pathParameter.ReplaceAllString(path, "{}"), "/")
}

func (t *Tree) distanceToQueue(handler []excerpt) int {
	seen := map[place]bool{}
	code := handler
	for distance := range noQueue {
		if enqueues.MatchString(textOf(code)) {
			return distance
		}
		code = t.used(code, seen)
	}
	if acceptsLater.MatchString(textOf(handler)) {
		return noQueue - 1
	}
	return noQueue
}

// handlerIn returns the code of a handler that is given as an argument: the argument, and the
// definition that it names if it is no function itself.
func (t *Tree) handlerIn(at place, argument string) []excerpt {
	code := []excerpt{{at, argument}}
	if strings.ContainsAny(argument, "{\n") {
		return code
	}
	return append(code, t.used(code, map[place]bool{})...)
}

// isAmbiguous reports whether a handler is given by a name that fits several definitions equally well.
func (t *Tree) isAmbiguous(handler []excerpt) bool {
	if len(handler) == 0 || strings.ContainsAny(handler[0].text, "{\n") {
		return false
	}
	from := handler[0].place
	return slices.ContainsFunc(identifier.FindAllString(handler[0].text, mostMatches), func(dotted string) bool {
		name := lastName(dotted)
		qualifier := lastName(strings.TrimSuffix(dotted, "."+name))
		chosen, found := t.define(from, qualifier, name)
		if !found || name == dotted {
			return false
		}
		isSingledOut := chosen.file == from.file || namesModule(qualifier, chosen.file)
		return slices.ContainsFunc(t.definitions()[name], func(other place) bool {
			isAsClose := path.Dir(other.file.path) == path.Dir(chosen.file.path) || closeness(from.file, other.file, "") == closeness(from.file, chosen.file, "")
			return other != chosen && (other.file == chosen.file || isAsClose && !isSingledOut)
		})
	})
}

// router is a variable to which routes are added. Without a name, it is the one that its file exports.
type router struct {
	file *file
	name string
}

// mount adds a prefix and middleware to the routes of a router.
type mount struct {
	parent         router
	prefix, guards string
	replaces       bool // the prefix replaces the router's own
}

// mounts says where each router is mounted.
type mounts map[router]mount

// deepestMount ends the search in routers that seem to be mounted in each other.
const deepestMount = 8

// above returns the prefixes and the middleware of a router and its parents. own returns those that a
// router has by itself.
func (all mounts) above(r router, own func(router) mount) (prefix, guards string) {
	for range deepestMount {
		m, mounted := all[r]
		if !mounted {
			m, mounted = all[router{file: r.file}]
		}
		itself := own(r)
		if m.replaces {
			itself.prefix = ""
		}
		prefix = strings.Join(slices.DeleteFunc([]string{m.prefix, itself.prefix, prefix}, func(p string) bool { return p == "" }), "/")
		guards += " " + m.guards + " " + itself.guards
		if !mounted || m.parent == r {
			break
		}
		r = m.parent
	}
	return prefix, guards
}

// nearest returns the file that one file most likely means by a module, among those that fit, or nil.
func (t *Tree) nearest(from *file, module string, fits func(*file) bool) *file {
	candidates := slices.DeleteFunc(slices.Clone(t.files), func(f *file) bool { return f.language != from.language || !fits(f) })
	if len(candidates) == 0 {
		return nil
	}
	return slices.MaxFunc(candidates, func(a, b *file) int { return cmp.Compare(closeness(from, a, module), closeness(from, b, module)) })
}
