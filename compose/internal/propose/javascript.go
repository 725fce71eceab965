package propose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file finds the routes of Express and of frameworks that look like it, and those of NestJS.

var (
	expressRoute  = regexp.MustCompile(`(\w+)\s*(?:\.route\(([^()]*)\)(?:\s*\.\w+\(.*\))*?\s*)?\.post(?:<[^()]*>)?\(`)
	expressMount  = regexp.MustCompile(`(\w+)\.(?:use|register)\(`)
	servesHTTP    = regexp.MustCompile(`(?i)express|fastify|\bkoa\b|\bhono\b|\(req(uest)?\b`) // a client has post too
	requiredPath  = regexp.MustCompile(`(?:require|import)\(\s*["']([^"']+)`)
	leadingName   = regexp.MustCompile(`^(\w+)`)
	scriptEnding  = regexp.MustCompile(`(/index)?(\.[cm]?[jt]s)?$`)
	nestRoute     = regexp.MustCompile(`@Post\(`)
	nestClass     = regexp.MustCompile(`@Controller\(`)
	nestAppPrefix = regexp.MustCompile(`\.setGlobalPrefix\(`)
)

// importedRouter returns the router that a file means by an expression.
func (t *Tree) importedRouter(f *file, expression string) router {
	name, source := find(leadingName, expression), find(requiredPath, expression)
	if source == "" && name != "" {
		source = find(regexp.MustCompile(`\b`+name+`\b[^;'"()=]*(?:=\s*require\(|\bfrom)\s*["']([^"']+)`), f.text)
	}
	if source == "" {
		return router{f, name}
	}
	module := scriptEnding.ReplaceAllString(source, "")
	fits := func(other *file) bool { return other.module() == path.Join(path.Dir(f.path), module) }
	if !strings.HasPrefix(source, ".") { // an alias, such as @/routes/orders
		fits = func(other *file) bool { return strings.HasSuffix(other.module(), "/"+strings.TrimLeft(module, "@~/")) }
	}
	return router{file: t.nearest(f, "", fits)}
}

func (t *Tree) expressRoutes() (list []route) {
	mounted, middleware := mounts{}, map[router]string{}
	for _, m := range t.search(javascript, "", expressMount) {
		arguments := m.arguments()
		at := mount{parent: router{m.file, m.groups[1]}, prefix: t.text(keyword(arguments[1:], "prefix"))}
		child := arguments[0]
		switch {
		case len(arguments) == 1:
			middleware[at.parent] += " " + child
		case at.prefix == "":
			at.prefix = t.text(arguments[0])
			at.guards = strings.Join(arguments[1:len(arguments)-1], " ")
			child = arguments[len(arguments)-1]
		}
		if r := t.importedRouter(m.file, child); len(arguments) > 1 || mounted[r] == (mount{}) {
			mounted[r] = at
		}
	}
	for _, m := range t.search(javascript, ".post", expressRoute) {
		arguments := m.arguments()
		if m.groups[2] != "" {
			arguments = slices.Insert(arguments, 0, m.groups[2])
		}
		own := t.text(arguments[0])
		if len(arguments) < 2 || !strings.HasPrefix(own, "/") || m.groups[1] == "axios" || !servesHTTP.MatchString(m.file.text) {
			continue
		}
		prefix, guards := mounted.above(router{m.file, m.groups[1]}, func(r router) mount { return mount{guards: middleware[r]} })
		last := len(arguments) - 1
		list = append(list, route{
			place: m.place, path: joinPath(prefix, strings.TrimSuffix(own, "/")), port: "3000",
			handler: t.handlerIn(m.place, arguments[last]), guards: guards + strings.Join(arguments[1:last], " "),
		})
	}
	return list
}

// lastBefore returns the last match of a pattern above a place.
func (p place) lastBefore(pattern *regexp.Regexp) (last match, found bool) {
	for _, m := range p.file.search(pattern) {
		if m.offset < p.offset {
			last = m
		}
	}
	return last, last.file != nil
}

// annotatedPath returns the path in the arguments of a decorator or an annotation.
func (t *Tree) annotatedPath(m match) string {
	if !strings.HasSuffix(m.groups[0], "(") {
		return ""
	}
	arguments := m.arguments()
	return t.text(cmp.Or(keyword(arguments, "path", "value"), arguments[0]))
}

func (t *Tree) nestRoutes() (list []route) {
	global := ""
	for _, m := range t.search(javascript, "setGlobalPrefix", nestAppPrefix) {
		global = t.annotatedPath(m)
	}
	for _, m := range t.search(javascript, "@Post(", nestRoute) {
		if class, found := m.lastBefore(nestClass); found {
			whole := joinPath(global, t.annotatedPath(class), t.annotatedPath(m))
			list = append(list, route{place: m.place, path: whole, port: "3000", handler: []excerpt{m.excerpt()}})
		}
	}
	return list
}
