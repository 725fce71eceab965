package propose

import (
	"cmp"
	"regexp"
	"strings"
)

// This file finds the routes of Rails.

var (
	railsRoute  = regexp.MustCompile(`(?m)^[ \t]*(post|resources?)[ (]+[:"']([\w/:-]+)(.*)`)
	railsScope  = regexp.MustCompile(`^\s*(namespace|scope|resources?)[ (]+(?:path: )?[:"']([\w/-]+)`)
	railsTarget = regexp.MustCompile(`["']([\w/]+)#(\w+)`)
	railsOnly   = regexp.MustCompile(`\b(only|except):\s*(%i?[\[(][^\])]*|\[[^\]]*|:\w+)`)
	rubyMethod  = regexp.MustCompile(`(?m)^[ \t]*def (\w+)`)
)

func (t *Tree) railsRoutes() (list []route) {
	for _, m := range t.search(ruby, "routes.draw", railsRoute) {
		own, options := m.groups[2], m.groups[3]
		prefix, controller := railsPrefix(m.place)
		action := own
		if m.groups[1] != "post" {
			controller = strings.TrimSuffix(own, "s") + "s"
			action = "create"
		}
		if target := railsTarget.FindStringSubmatch(options); target != nil {
			controller = target[1]
			action = target[2]
		}
		limit := railsOnly.FindStringSubmatch(options)
		if limit != nil && strings.Contains(limit[2], "create") != (limit[1] == "only") {
			continue
		}
		if handler := t.railsAction(m.file, prefix, controller, action); handler != nil {
			list = append(list, route{place: m.place, path: joinPath(prefix, own), port: "3000", handler: handler})
		}
	}
	return list
}

// railsPrefix returns the path of the blocks around a route, and the innermost resource.
func railsPrefix(at place) (prefix, resource string) {
	inCollection := false
	for _, line := range at.enclosing() {
		m := railsScope.FindStringSubmatch(line)
		if m == nil {
			inCollection = inCollection || strings.Contains(line, "collection")
			continue
		}
		part := m[2]
		if m[1] == "resources" && !inCollection {
			part += "/:" + strings.TrimSuffix(m[2], "s") + "_id"
		}
		if strings.HasPrefix(m[1], "resource") {
			resource = cmp.Or(resource, m[2])
		}
		inCollection = false
		prefix = "/" + part + prefix
	}
	return prefix, resource
}

// railsAction returns the code of an action, with the methods that it calls to permit parameters.
func (t *Tree) railsAction(routes *file, prefix, controller, action string) (code []excerpt) {
	name := controller + "_controller"
	f := t.nearest(routes, prefix+name, func(f *file) bool { return strings.HasSuffix(f.module(), "/"+name) })
	if f == nil {
		return nil
	}
	methods := f.search(rubyMethod)
	for _, m := range methods {
		if m.groups[1] == action {
			code = append(code, m.excerpt())
		}
	}
	for _, m := range methods {
		if strings.HasSuffix(m.groups[1], "_params") && strings.Contains(textOf(code), m.groups[1]) {
			code = append(code, m.excerpt())
		}
	}
	return code
}
