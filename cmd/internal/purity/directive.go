package purity

import (
	"go/ast"
	"go/token"
	"strings"
)

const directivePrefix = "//det:"

// Names of the directives that exempt a line from a rule.
const (
	orderFree  = "orderfree" // map iteration whose order has no visible effect
	table      = "table"     // a package-level variable that is never written
	floatingOK = "float"     // floating point that affects no decision
)

// ring0 is the directive that marks a file as one that must be deterministic ("ring 0").
const ring0 = "ring0"

// directive is one //det: comment.
type directive struct {
	pos    token.Pos
	name   string
	reason string
	line   int  // number of the line that the directive exempts
	used   bool // the directive suppressed a finding
}

// readDirectives collects the file's directives. A directive applies to the next line;
// consecutive directives all apply to the line after the last.
func (f *file) readDirectives(parsed *ast.File) {
	for _, group := range parsed.Comments {
		target := 0
		for i := len(group.List) - 1; i >= 0; i-- {
			comment := group.List[i]
			text, ok := strings.CutPrefix(comment.Text, directivePrefix)
			if !ok {
				target = 0
				continue
			}
			if target == 0 {
				target = f.line(comment.Pos()) + 1
			}
			name, reason, _ := strings.Cut(text, " ")
			f.directives = append(f.directives, &directive{
				pos: comment.Pos(), name: name, reason: strings.TrimSpace(reason), line: target,
			})
		}
	}
}

// isExempt reports whether a directive with the given name covers the line of pos, and
// marks that directive as used.
func (f *file) isExempt(name string, pos token.Pos) bool {
	line := f.line(pos)
	for _, d := range f.directives {
		if d.name == name && d.line == line && d.reason != "" {
			d.used = true
			return true
		}
	}
	return false
}

// checkDirectives reports invalid and unused directives. It must run after all other
// checks.
func (f *file) checkDirectives() {
	for _, d := range f.directives {
		switch {
		case d.name == ring0:
			if !f.pure {
				f.report(d.pos, "the package is marked %s%s, but the table in cmd/internal/purity/rings.go disagrees: correct one of them", directivePrefix, ring0)
			}
		case !f.pure:
			f.report(d.pos, "%s%s has no effect outside ring 0 (deterministic code): remove it", directivePrefix, d.name)
		case d.name != orderFree && d.name != table && d.name != floatingOK:
			f.report(d.pos, "unknown directive %s%s: it must be orderfree, table or float", directivePrefix, d.name)
		case d.reason == "":
			f.report(d.pos, "%s%s must be followed by a reason", directivePrefix, d.name)
		case !d.used:
			f.report(d.pos, "%s%s suppresses no finding on line %d: remove it", directivePrefix, d.name, d.line)
		}
	}
}
