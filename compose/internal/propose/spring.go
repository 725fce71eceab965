package propose

import (
	"regexp"
	"strings"
)

// This file finds the routes of Spring.

var (
	springRoute   = regexp.MustCompile(`@(Post|Request)Mapping\(?`)
	springClass   = regexp.MustCompile(`(?m)^@RequestMapping\(`)
	springContext = regexp.MustCompile(`context-path\s*[:=]\s*["']?([\w/-]+)`)
)

func (t *Tree) springRoutes() (list []route) {
	context := ""
	for _, m := range t.search(manifest, "context-path", springContext) {
		context = m.groups[1]
	}
	for _, m := range t.search(java, "Controller", springRoute) {
		if m.groups[1] == "Request" && !strings.Contains(keyword(m.arguments(), "method"), "POST") {
			continue
		}
		prefix := ""
		if class, found := m.lastBefore(springClass); found {
			prefix = t.annotatedPath(class)
		}
		list = append(list, route{place: m.place, path: joinPath(context, prefix, t.annotatedPath(m)), port: "8080", handler: []excerpt{m.excerpt()}})
	}
	return list
}
