package compose

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/client"
)

// engineWithImage returns a mock engine that has one image, and takes every import.
func engineWithImage(t *testing.T, image string) *Engine {
	t.Helper()
	api, err := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: handlerTransport{func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/images/create"):
			_, _ = io.Copy(io.Discard, r.Body)
		case strings.Contains(r.URL.Path, image):
			fmt.Fprint(w, "{}")
		default:
			http.NotFound(w, r)
		}
	}}}))
	if err != nil {
		t.Fatal(err)
	}
	return &Engine{api: api}
}

func TestARunUsesTheSharedImageOnlyIfItHasItsProgram(t *testing.T) {
	program := filepath.Join(t.TempDir(), "pestle")
	if err := os.WriteFile(program, []byte("a program"), 0o700); err != nil {
		t.Fatal(err)
	}
	tag, err := tagOf(program)
	if err != nil {
		t.Fatal(err)
	}
	shared, own := "pestle-campaign:"+tag, "pestle-run:"+tag
	for name, c := range map[string]struct{ offered, present, want string }{
		"it has":                  {shared, shared, shared},
		"it has been removed":     {shared, "another", own},
		"it has another program":  {"pestle-campaign:0", "pestle-campaign:0", own},
		"the run has no campaign": {"", shared, own},
	} {
		got, err := engineWithImage(t, c.present).provideImage(WithImage(t.Context(), c.offered), program, "run", nil)
		if err != nil {
			t.Fatal(err)
		}
		if got != c.want {
			t.Errorf("%s: the image is %s, want %s", name, got, c.want)
		}
	}
}
