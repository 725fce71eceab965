package site_test

import (
	"html"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pestle/campaign/stored"
)

func TestLinksAndCommandsSurviveUnusualNames(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "all #?%")
	dir := filepath.Join(folder, "c $(echo hi) <b>|`x`#?%41")
	long := strings.Repeat("x", 700)
	named := strings.Replace(identity, `"text":"00"`, `"text":"00","file":"-my  `+long+`.yaml"`, 1)
	write(t, filepath.Join(dir, stored.ResultsName), named+ran(t, 1, true))
	finish(t, dir, 1)
	server := open(t, folder, "")
	body := func(path string) string {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}

	front := body("/")
	links := regexp.MustCompile(`href="\.([^"]*)"`).FindAllStringSubmatch(front, -1)
	if len(links) != 2 {
		t.Fatalf("got the links %q, want one for the campaign and one for its finding", links)
	}
	for _, link := range links {
		if got := body(html.UnescapeString(link[1])); got != "the report" {
			t.Errorf("%s leads to %q", link[1], got)
		}
	}
	if want := "pestle run './-my  " + long + ".yaml' --world sim --seed 1<"; !strings.Contains(html.UnescapeString(front), want) {
		t.Errorf("the page lacks the command %s", want)
	}
}
