// Package pagetest provides helpers for testing HTML pages: a strict parser, checks that a
// page is self-contained, and a headless browser that records console output and requests.
// Only tests import it.
//
//	for _, e := range pagetest.Alone(t, content, func(link string) bool { return link == "plan.json" }) {
//		fmt.Println(e.Name, e.Attrs["id"])
//	}
//	seen := pagetest.Open(t, "runs/1/report.html")
//	fmt.Println(seen.Texts("td"))
package pagetest

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pestle/reports/page"
)

// T is the part of a test that the checks need, so that a script can use them too.
type T interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Element is one start tag of a page.
type Element struct {
	Name  string
	Attrs map[string]string
}

// Parse returns a page's elements and fails the test unless they are properly nested and
// closed, as in XML. Attributes without a value are allowed.
func Parse(t T, content []byte) []Element {
	t.Helper()
	for _, code := range []string{page.Style, page.Script} { // remove CSS and JavaScript, which are not markup
		content = bytes.Replace(content, []byte(code), nil, 1)
	}
	d := xml.NewDecoder(bytes.NewReader(content))
	d.Strict = false
	d.AutoClose = []string{"meta"}
	d.Entity = xml.HTMLEntity
	var elements []Element
	var open []string
	for {
		token, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatalf("the page does not parse: %v", err)
		}
		switch tok := token.(type) {
		case xml.StartElement:
			e := Element{Name: tok.Name.Local, Attrs: map[string]string{}}
			for _, a := range tok.Attr {
				e.Attrs[a.Name.Local] = a.Value
			}
			elements = append(elements, e)
			if e.Name != "meta" {
				open = append(open, e.Name)
			}
		case xml.EndElement:
			if len(open) == 0 || open[len(open)-1] != tok.Name.Local {
				t.Fatalf("</%s> closes %v", tok.Name.Local, open)
			}
			open = open[:len(open)-1]
		}
	}
	if len(open) > 0 {
		t.Fatalf("elements were not closed: %v", open)
	}
	return elements
}

// Alone checks that a page is self-contained, and returns its elements. IDs must be unique,
// internal links must resolve, the callback must accept every external link, and no element
// or attribute may load or run anything.
func Alone(t T, content []byte, allowed func(link string) bool) []Element {
	t.Helper()
	elements := Parse(t, content)
	ids, count := map[string]bool{}, map[string]int{}
	for _, e := range elements {
		count[e.Name]++
		if id := e.Attrs["id"]; id != "" {
			if ids[id] {
				t.Errorf("duplicate id %s", id)
			}
			ids[id] = true
		}
	}
	for _, name := range []string{"html", "head", "body", "main", "h1", "style", "script"} {
		if count[name] != 1 {
			t.Errorf("%d elements <%s>, want 1", count[name], name)
		}
	}
	for _, name := range []string{"link", "img", "iframe", "object", "embed", "base", "form", "use", "image", "foreignObject"} {
		if count[name] != 0 {
			t.Errorf("%d elements <%s>, want none", count[name], name)
		}
	}
	for _, e := range elements {
		for attr, value := range e.Attrs {
			switch {
			case attr == "href" && strings.HasPrefix(value, "#"):
				if !ids[value[1:]] {
					t.Errorf("broken link %s", value)
				}
			case attr == "href":
				if !allowed(value) {
					t.Errorf("a link leads to no file of the result: %s", value)
				}
			case attr == "aria-labelledby" || attr == "aria-describedby":
				if !ids[value] {
					t.Errorf("%s refers to the missing element %s", attr, value)
				}
			case slices.Contains([]string{"src", "srcset", "data", "style"}, attr) || strings.HasPrefix(attr, "on"):
				t.Errorf("<%s> has an attribute %s", e.Name, attr)
			}
		}
	}
	return elements
}

// Read returns the visible text of a page's file. The page must pass Alone, and each of its relative links must
// lead to a file, and to an element if it names one.
func Read(t T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v", err)
	}
	Alone(t, content, func(link string) bool { return resolves(filepath.Dir(path), link) })
	_, body, _ := strings.Cut(string(content), "<body>")
	body, _, _ = strings.Cut(body, "<script>")
	return Text(body)
}

func resolves(dir, link string) bool {
	address, err := url.Parse(link)
	if err != nil || address.IsAbs() {
		return err == nil
	}
	content, err := os.ReadFile(filepath.Join(dir, address.Path))
	namesElement := address.Fragment != "" && filepath.Ext(address.Path) == ".html"
	if err != nil || !namesElement {
		return err == nil
	}
	return bytes.Contains(content, []byte(` id="`+address.Fragment+`"`))
}
