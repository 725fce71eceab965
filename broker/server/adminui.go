package server

import (
	"net/http"
	"strings"
)

// AdminUIPath is the path under which a node serves Config.AdminUI.
const AdminUIPath = "/admin/"

// addAdminUI puts the admin UI, if there is one, in front of the API of s.http. The UI judges its
// visitors itself, and sends its reads and changes through the API, with the visitor's credentials.
func (s *Server) addAdminUI() {
	if s.cfg.AdminUI == nil {
		return
	}
	api := s.http.Handler
	ui := s.cfg.AdminUI(api, s.knowsHost)
	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A program gets nsqd's 404 for the root, and a person is led to the UI.
		browsing := r.URL.Path == "/" && r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html")
		if browsing || strings.HasPrefix(r.URL.Path+"/", AdminUIPath) {
			ui.ServeHTTP(w, r)
		} else {
			api.ServeHTTP(w, r)
		}
	})
}
