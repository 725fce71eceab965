package propose

import (
	"cmp"
	"regexp"
	"strings"
)

// This file finds the routes of FastAPI, Flask and Django.

var (
	routeDecorator = regexp.MustCompile(`@(\w+)\.(post|route|api_route)\(`)
	pythonMount    = regexp.MustCompile(`(\w+)\.(include_router|register_blueprint)\(`)
	pythonImport   = regexp.MustCompile(`(?m)^[ \t]*from ([\w.]+) import (\([^)]*\)|.*)`)
	pythonRouter   = regexp.MustCompile(`(\w+)(?:\s*:\s*\w+)?\s*=\s*(?:\w+\.)?(?:APIRouter|Blueprint|FastAPI|Flask|Namespace)\(`)
)

// imported returns the module from which a file imports a name, and the name that it has there.
func (f *file) imported(name string) (module, original string) {
	for _, m := range f.search(pythonImport) {
		for item := range strings.SplitSeq(strings.Trim(m.groups[2], "()"), ",") {
			if words := strings.Fields(item); len(words) > 0 && words[len(words)-1] == name {
				return m.groups[1], words[0]
			}
		}
	}
	return "", name
}

// pythonRouters holds the arguments with which each router is made.
type pythonRouters map[router][]string

// named returns the router that a file means by a reference such as orders.router.
func (all pythonRouters) named(t *Tree, f *file, reference string) router {
	if _, own := all[router{f, reference}]; own {
		return router{f, reference}
	}
	first, rest, qualified := strings.Cut(reference, ".")
	module, name := f.imported(first)
	if qualified {
		module = strings.TrimSuffix(module+"."+name+"."+rest, "."+lastName(rest))
		name = lastName(rest)
	}
	home := t.nearest(f, module, func(other *file) bool { return all[router{other, name}] != nil })
	return router{cmp.Or(home, f), name}
}

func (t *Tree) decoratedRoutes() (list []route) {
	routers, mounted := pythonRouters{}, mounts{}
	for _, word := range []string{"APIRouter(", "Blueprint(", "FastAPI(", "Flask("} {
		for _, m := range t.search(python, word, pythonRouter) {
			routers[router{m.file, m.groups[1]}] = m.arguments()
		}
	}
	options := func(arguments []string) mount {
		return mount{prefix: t.text(keyword(arguments, "prefix", "url_prefix")), guards: keyword(arguments, "dependencies")}
	}
	for _, m := range append(t.search(python, "include_router", pythonMount), t.search(python, "register_blueprint", pythonMount)...) {
		arguments := m.arguments()
		at := options(arguments)
		at.parent = routers.named(t, m.file, m.groups[1])
		at.replaces = m.groups[2] == "register_blueprint" && at.prefix != ""
		mounted[routers.named(t, m.file, cmp.Or(keyword(arguments, "router"), arguments[0]))] = at
	}
	for _, m := range t.search(python, "@", routeDecorator) {
		arguments := m.arguments()
		if m.groups[2] != "post" && !strings.Contains(strings.ToUpper(keyword(arguments, "methods")), "POST") {
			continue
		}
		prefix, guards := mounted.above(routers.named(t, m.file, m.groups[1]), func(r router) mount { return options(routers[r]) })
		r := route{place: m.place, port: "8000", handler: []excerpt{m.excerpt()}, guards: guards}
		r.path = joinPath(prefix, t.text(cmp.Or(keyword(arguments, "path"), arguments[0])))
		if strings.Contains(m.file.text, "flask") {
			r.port = "5000"
		}
		list = append(list, r)
	}
	return list
}

var (
	djangoPath    = regexp.MustCompile(`\b(?:re_path|path|url)\(|\w*[rR]outer\w*\.register\(`)
	djangoInclude = regexp.MustCompile(`^include\(\s*\(?\s*["']?([\w.]+)`)
	handlesPost   = regexp.MustCompile(`\bPOST\b|request\.(data|body)\b|def (post|create)\(|Create(API)?View|CreateModelMixin|\bModelViewSet|FormView`)
)

func (t *Tree) djangoRoutes() (list []route) {
	const viewSets = "router" // the name of a file's routes from Django REST framework
	mounted := mounts{}
	var views []match
	for _, m := range t.search(python, "urlpatterns", djangoPath) {
		arguments := m.arguments()
		if len(arguments) < 2 {
			continue
		}
		at := mount{parent: router{file: m.file}, prefix: strings.Trim(t.text(arguments[0]), "^$")}
		module := find(djangoInclude, arguments[1])
		switch {
		case strings.Contains(strings.ToLower(arguments[1]), "router.urls"):
			mounted[router{m.file, viewSets}] = at
		case module != "":
			included := t.nearest(m.file, module, func(f *file) bool { return strings.HasSuffix(squeezed(f.module()), squeezed(module)) })
			mounted[router{file: included}] = at
		default:
			views = append(views, m)
		}
	}
	for _, m := range views {
		arguments := m.arguments()
		owner, own := router{file: m.file}, strings.Trim(t.text(arguments[0]), "^$")
		if strings.Contains(m.groups[0], "register") {
			owner.name = viewSets
			own += "/"
		}
		prefix, _ := mounted.above(owner, func(router) mount { return mount{} })
		handler := t.handlerIn(m.place, strings.TrimSuffix(arguments[1], ".as_view()"))
		if handlesPost.MatchString(textOf(handler)) {
			list = append(list, route{place: m.place, path: joinPath(prefix, own), port: "8000", handler: handler})
		}
	}
	return list
}
