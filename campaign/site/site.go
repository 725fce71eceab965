package site

import (
	"crypto/subtle"
	"errors"
	"net/http"
	"os"
	"path"
	"strings"
	"sync"

	"pestle/campaign/archive"
	"pestle/internal/crosssite"
	"pestle/internal/rundir"
)

// Site is the HTTP handler that serves a folder of campaigns and runs.
type Site struct {
	folder string
	token  string
	root   *os.Root
	files  http.Handler

	mu      sync.Mutex // guards archive, so that an import and its query are atomic
	archive *archive.Archive
}

// Open returns a Site for a folder of campaigns and runs. token is the password that
// visitors must supply. If it is empty, only requests for an IP address or a private
// host name are served.
func Open(folder, token string) (*Site, error) {
	a, err := archive.Open(folder)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return &Site{folder: folder, token: token, root: root, files: http.FileServerFS(root.FS()), archive: a}, nil
}

// Close closes the folder.
func (s *Site) Close() error { return errors.Join(s.archive.Close(), s.root.Close()) }

// ServeHTTP serves the front page, a decision or a file from the folder, after checking access.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	crosssite.ForbidEmbedding(w.Header())
	if crosssite.IsForeign(r) && !crosssite.IsLink(r) {
		http.Error(w, "a web page of another site may only link to this server", http.StatusForbidden)
		return
	}
	if !s.admits(r) {
		if s.token == "" {
			http.Error(w, "use the host name 127.0.0.1 or localhost; to allow other host names, start pestle serve with PESTLE_TOKEN set", http.StatusForbidden)
			return
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="Pestle: the token is the password"`)
		http.Error(w, "the token is missing or wrong", http.StatusUnauthorized)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	if r.URL.Path == "/" {
		if id := r.URL.Query().Get(decisionParameter); id != "" {
			s.decision(w, id)
		} else {
			s.front(w)
		}
		return
	}
	if strings.EqualFold(path.Base(path.Clean(r.URL.Path)), rundir.SecretsName) {
		http.Error(w, "the values of a run's secrets are not served", http.StatusForbidden)
		return
	}
	if s.isInRunData(r.URL.Path) {
		http.Error(w, "the files that a run's programs stored are not served, because no password in them is hidden", http.StatusForbidden)
		return
	}
	if path.Ext(r.URL.Path) != ".html" && !strings.HasSuffix(r.URL.Path, "/") {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	}
	s.files.ServeHTTP(w, r)
}

// isInRunData reports whether a path of the site leads into the data directory of a run.
func (s *Site) isInRunData(name string) bool {
	for name = path.Clean("/" + name); name != "/"; name = path.Dir(name) {
		if !strings.EqualFold(path.Base(name), rundir.DataDir) {
			continue
		}
		_, err := s.root.Stat(path.Join(".", path.Dir(name), rundir.PlanName))
		if err == nil {
			return true
		}
	}
	return false
}

// servePage sends a rendered page, or the error of rendering it.
func servePage(w http.ResponseWriter, content []byte, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(content) // a write error only means that the client disconnected
}

// admits reports whether the request is authorized to see the folder.
func (s *Site) admits(r *http.Request) bool {
	if s.token != "" {
		_, password, _ := r.BasicAuth()
		return subtle.ConstantTimeCompare([]byte(password), []byte(s.token)) == 1
	}
	return crosssite.Hosts{}.Include(r)
}
