package page

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // the style sheet and the script
	"encoding/base64"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"reflect"
	"sync"

	"pestle/internal/format"
)

// Style is the style sheet of every page.
//
//go:embed style.css
var Style string

// Script is the script of every page.
//
//go:embed script.js
var Script string

// Look holds the style sheet, script and security policy of a page. Embed it in a
// template's data.
type Look struct {
	Style  template.CSS
	Script template.JS
	Policy string // content of the Content-Security-Policy
}

// NewLook returns the Look that all pages share.
func NewLook() Look {
	return Look{
		Style: template.CSS(Style), Script: template.JS(Script),
		Policy: fmt.Sprintf("default-src 'none'; base-uri 'none'; form-action 'none'; style-src 'sha256-%s'; script-src 'sha256-%s'",
			Digest(Style), Digest(Script)),
	}
}

// Digest returns the base64 SHA-256 hash that identifies a script or style sheet in the
// content security policy.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Parse parses a page template. The template can call number, share, span, clip and link
// (the functions of those names, here and in package format), count (Number for an int) and counted (Counted
// for any integer). Parse panics on a syntax error, because templates are compiled into the binary.
func Parse(name, text string) *template.Template {
	functions := template.FuncMap{
		"number": format.Number, "count": func(n int) string { return format.Number(int64(n)) },
		"share": format.Share, "span": format.Span, "clip": Clip, "link": Link, "glyph": Glyph,
		"counted": func(n any, noun string) string { return format.Counted(reflect.ValueOf(n).Int(), noun) },
	}
	return template.Must(template.New(name).Funcs(functions).Parse(hazardsText + figuresText + text))
}

// hazardsText defines the templates that say what was tested: "hazards" for a reports.Hazards, "gaps" for a list
// of gaps, and "not tested" for the names of both.
//
//go:embed hazards.html.tmpl
var hazardsText string

// figuresText defines the templates "figures" and "policy times". Their data is a figures.Figures.
//
//go:embed figures.html.tmpl
var figuresText string

// ParseLazily returns a function that calls Parse when it is first called. Most processes of a run
// render no page, and start faster without it.
func ParseLazily(name, text string) func() *template.Template {
	return sync.OnceValue(func() *template.Template { return Parse(name, text) })
}

// Render executes a page template and replaces control characters in the output.
func Render(text *template.Template, view any) ([]byte, error) {
	var b bytes.Buffer
	if err := text.Execute(&b, view); err != nil {
		return nil, err
	}
	return bytes.Map(format.SanitizeRune, b.Bytes()), nil
}

// Replace writes a file atomically: it syncs the content to a temporary file and renames
// that file to path.
func Replace(path string, content []byte) (err error) {
	temp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			_ = temp.Close() // may already be closed; report the first error
			_ = os.Remove(temp.Name())
			err = fmt.Errorf("write %s: %w", path, err)
		}
	}()
	if _, err = temp.Write(content); err != nil {
		return err
	}
	if err = temp.Chmod(0o644); err != nil {
		return err
	}
	if err = temp.Sync(); err != nil {
		return err
	}
	if err = temp.Close(); err != nil {
		return err
	}
	return os.Rename(temp.Name(), path)
}
