package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
)

// header is the header of an if or switch statement that hides an action.
type header struct {
	file, function string
	line           int
	text           string // with single spaces, and without the brace
}

// reader returns the contents of those named files that exist.
type reader func(names []string) (map[string][]byte, error)

func findInFiles(names []string, read reader) (all []header, err error) {
	sources, err := read(names)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if sources[name] == nil {
			continue
		}
		found, err := find(name, sources[name])
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// find lists the headers of a Go file that hide an action.
func find(name string, source []byte) (found []header, err error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, declaration := range file.Decls {
		function := ""
		if f, ok := declaration.(*ast.FuncDecl); ok {
			function = f.Name.Name
		}
		for node := range ast.Preorder(declaration) {
			first, tests, body := splitHeader(node)
			if first == nil || setsOnlyWhatIsTested(first, tests) {
				continue
			}
			start := positions.PositionFor(node.Pos(), false)
			end := positions.PositionFor(body.Lbrace, false)
			words := strings.Fields(string(source[start.Offset:end.Offset]))
			found = append(found, header{name, function, start.Line, strings.Join(words, " ")})
		}
	}
	return found, nil
}

// splitHeader returns the parts of an if or switch statement. first is the statement before the
// semicolon. It is nil if there is none, and for any other node.
func splitHeader(node ast.Node) (first ast.Stmt, tests []ast.Node, body *ast.BlockStmt) {
	switch s := node.(type) {
	case *ast.IfStmt:
		return s.Init, []ast.Node{s.Cond}, s.Body
	case *ast.TypeSwitchStmt:
		return s.Init, []ast.Node{s.Assign}, s.Body
	case *ast.SwitchStmt:
		if s.Tag != nil {
			tests = append(tests, s.Tag)
		}
		for _, clause := range s.Body.List {
			for _, value := range clause.(*ast.CaseClause).List {
				tests = append(tests, value)
			}
		}
		return s.Init, tests, s.Body
	}
	return nil, nil, nil
}

// setsOnlyWhatIsTested reports whether a header may begin with the statement. Of the results of one
// call, such as a value and its error, only one need be tested.
func setsOnlyWhatIsTested(first ast.Stmt, tests []ast.Node) bool {
	assignment, ok := first.(*ast.AssignStmt)
	if !ok {
		return false
	}
	var tested []string
	for _, target := range assignment.Lhs {
		variable, ok := target.(*ast.Ident)
		if !ok {
			return false
		}
		if mentions(tests, variable.Name) {
			tested = append(tested, variable.Name)
		}
	}
	if assignment.Tok == token.DEFINE {
		return len(tested) >= len(assignment.Rhs)
	}
	return len(assignment.Rhs) == 1 && slices.Contains(tested, "err")
}

// mentions reports whether any of the nodes uses a variable. A field of that name does not count.
func mentions(nodes []ast.Node, variable string) bool {
	fields := map[*ast.Ident]bool{}
	for _, root := range nodes {
		for node := range ast.Preorder(root) {
			switch node := node.(type) {
			case *ast.SelectorExpr:
				fields[node.Sel] = true
			case *ast.Ident:
				if node.Name == variable && !fields[node] {
					return true
				}
			}
		}
	}
	return false
}

// withoutOld returns the headers of now that before does not have. Each old header excuses one with
// the same text. It excuses the nearest one, so that a copy is reported and not its original.
func withoutOld(now, before []header) []header {
	for _, same := range []func(a, b header) bool{
		func(a, b header) bool { return a.file == b.file && a.function == b.function },
		func(a, b header) bool { return a.function == b.function },
		func(_, _ header) bool { return true },
	} {
		var unmatched []header
		for _, h := range now {
			i := slices.IndexFunc(before, func(old header) bool { return old.text == h.text && same(old, h) })
			if i < 0 {
				unmatched = append(unmatched, h)
			} else {
				before = slices.Delete(before, i, i+1)
			}
		}
		now = unmatched
	}
	return now
}
