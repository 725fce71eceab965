package propose

import (
	"regexp"
	"strings"
)

// This file finds the routes of net/http, Gin, Echo, chi, Fiber and gorilla/mux.

var (
	goRoute     = regexp.MustCompile(`(\w+)(?:\.With\(.*?\))?\.(POST|Post|HandleFunc|Handle)\(`)
	goNested    = regexp.MustCompile(`\.Route\("([^"]*)"`)
	goFunction  = regexp.MustCompile(`^func (?:\([^)]*\) )?(\w+)\(`)
	goMethods   = regexp.MustCompile(`\)\.Methods\(([^)]*)`)
	goReadsBody = regexp.MustCompile(`MethodPost|"POST"|\.Body\b|FormValue`)
)

func (t *Tree) goRoutes() (list []route) {
	for _, m := range t.search(golang, "", goRoute) {
		arguments := m.arguments()
		own, isPost := strings.CutPrefix(t.text(arguments[0]), "POST ")
		isPath := strings.HasPrefix(own, "/") || arguments[0] == `""`
		if len(arguments) < 2 || !isPath {
			continue
		}
		handler := t.handlerIn(m.place, strings.Join(arguments[1:], " "))
		evidence := textOf(handler)
		if methods := find(goMethods, m.block()); methods != "" {
			evidence = methods
		}
		if isPost || strings.EqualFold(m.groups[2], "post") || goReadsBody.MatchString(evidence) {
			prefix, guards := t.goGroup(m.place, m.groups[1], deepestMount)
			list = append(list, route{place: m.place, path: joinPath(prefix, own), port: "8080", handler: handler, guards: guards})
		}
	}
	return list
}

// goGroup returns the prefix and the middleware of the router in a variable.
func (t *Tree) goGroup(at place, variable string, depth int) (prefix, guards string) {
	if depth == 0 {
		return "", ""
	}
	if use, found := at.lastBefore(regexp.MustCompile(`\b` + variable + `\.Use\(`)); found {
		guards = strings.Join(use.arguments(), " ")
	}
	if group, found := at.lastBefore(regexp.MustCompile(`\b` + variable + `\s*:?=\s*(?:\w+\.)?(\w+)\.(?:Group|PathPrefix)\(`)); found {
		arguments := group.arguments()
		outer, outerGuards := t.goGroup(group.place, group.groups[1], depth-1)
		return outer + "/" + t.text(arguments[0]), guards + " " + outerGuards + " " + strings.Join(arguments[1:], " ")
	}
	function := ""
	for _, line := range at.enclosing() {
		prefix = find(goNested, line) + prefix
		function = find(goFunction, line)
	}
	outer, outerGuards := t.goCaller(function, depth-1)
	return outer + prefix, guards + " " + outerGuards
}

// goCaller returns the prefix and the middleware that a function's only caller gives to its routes.
func (t *Tree) goCaller(function string, depth int) (prefix, guards string) {
	if function == "" || function == "main" {
		return "", ""
	}
	call := regexp.MustCompile(`(\w+)\.(?:Mount|Route)\(("[^"]*"), [\w.()]*\b` + function + `\b|[.\t]` + function + `\((\w+)(?:\.Group\(("[^"]*"))?[,)]`)
	calls := t.search(golang, function, call)
	if len(calls) != 1 {
		return "", ""
	}
	groups := calls[0].groups
	prefix, guards = t.goGroup(calls[0].place, groups[1]+groups[3], depth)
	return prefix + t.text(groups[2]+groups[4]), guards
}
