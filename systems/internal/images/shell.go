package images

import (
	"io"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// This file finds the commands in a shell script. It runs none of them.

// call is one simple command.
type call struct {
	words []string
	input string // its heredoc

	output        string // the file to which it prints, or ""
	appends       bool
	isConditional bool // it stands in an if, a case or a loop
	isFunction    bool // it calls a function of its script
}

// shellScript is the text of a script, with the container that runs it.
type shellScript struct {
	container Container
	text      string
	assigned  map[string]string // the variables that the script has set so far
}

// split returns the commands in all branches of a script, with the container's variables in place.
// Like a shell, it stops at a syntax error.
func (c Container) split(text string) (calls []call) {
	text = strings.ToValidUTF8(text, "\uFFFD") // a shell accepts any bytes, but the parser does not
	var statements []*syntax.Stmt              // a heredoc is read only after its statement
	for statement, err := range syntax.NewParser().StmtsSeq(strings.NewReader(text)) {
		if err == nil { // the parser ends by itself, and can panic after a break
			statements = append(statements, statement)
		}
	}
	script := shellScript{c, text, map[string]string{}}
	var branchEnd uint // the offset at which the outermost if, case or loop ends
	functions := map[string]bool{}
	syntax.Walk(&syntax.File{Stmts: statements}, func(node syntax.Node) bool {
		if function, ok := node.(*syntax.FuncDecl); ok && function.Name != nil {
			functions[function.Name.Value] = true
		}
		if statement, ok := node.(*syntax.Stmt); ok {
			one := call{words: script.wordsOf(statement.Cmd), input: script.heredocOf(statement), isConditional: statement.Pos().Offset() < branchEnd}
			one.output, one.appends = script.outputOf(statement)
			if len(one.words) == 0 && one.output != "" { // a group of commands
				one.words = []string{"{"}
			}
			if len(one.words) > 0 {
				one.isFunction = functions[one.words[0]]
				calls = append(calls, one)
			}
			script.assign(statement.Cmd)
		}
		switch node.(type) {
		case *syntax.IfClause, *syntax.CaseClause, *syntax.ForClause, *syntax.WhileClause:
			branchEnd = max(branchEnd, node.End().Offset())
		}
		_, isWord := node.(*syntax.Word)
		return !isWord // a command inside a word only yields a value
	})
	return calls
}

// wordsOf returns the program and the arguments of a simple command, and nil for any other.
func (s shellScript) wordsOf(command syntax.Command) (words []string) {
	switch command := command.(type) {
	case *syntax.CallExpr:
		for _, word := range command.Args {
			words = append(words, s.expandWord(word))
		}
	case *syntax.DeclClause: // such as export
		words = []string{command.Variant.Value}
		for _, assignment := range command.Args {
			word := s.expandWord(assignment.Value)
			if assignment.Name != nil && assignment.Naked {
				word = assignment.Name.Value
			} else if assignment.Name != nil {
				word = assignment.Name.Value + "=" + word
			}
			words = append(words, word)
		}
	}
	return words
}

// assign records the variables that a command sets for the rest of the script.
func (s shellScript) assign(command syntax.Command) {
	var assignments []*syntax.Assign
	switch command := command.(type) {
	case *syntax.CallExpr:
		if len(command.Args) == 0 {
			assignments = command.Assigns
		}
	case *syntax.DeclClause:
		assignments = command.Args
	}
	const longest = 1 << 12 // A=$A$A doubles a value
	for _, a := range assignments {
		if value := s.expandWord(a.Value); a.Name != nil && !a.Naked && !a.Append && len(value) < longest {
			s.assigned[a.Name.Value] = value
		}
	}
}

// outputOf returns the file to which a statement prints, or "".
func (s shellScript) outputOf(statement *syntax.Stmt) (file string, appends bool) {
	for _, redirect := range statement.Redirs {
		isOutput := (redirect.Op == syntax.RdrOut || redirect.Op == syntax.AppOut) && (redirect.N == nil || redirect.N.Value == "1")
		if name := s.expandWord(redirect.Word); isOutput && !strings.HasPrefix(name, "/dev/") {
			file, appends = name, redirect.Op == syntax.AppOut
		}
	}
	return file, appends
}

func (s shellScript) heredocOf(statement *syntax.Stmt) string {
	for _, redirect := range statement.Redirs {
		if redirect.Hdoc == nil {
			continue
		}
		if strings.ContainsAny(s.sourceOf(redirect.Word), `'"\`) { // a quoted delimiter
			return redirect.Hdoc.Lit()
		}
		return s.expandWith(expand.Document, redirect.Hdoc)
	}
	return ""
}

var escaped = regexp.MustCompile(`(?s)\\(.)`)

// expandWord returns the value of a word, which it neither splits nor matches with file names.
func (s shellScript) expandWord(word *syntax.Word) string {
	if word == nil {
		return ""
	}
	quoted := &syntax.Word{}
	for _, part := range word.Parts {
		if plain, ok := part.(*syntax.Lit); ok { // expand.Literal would keep its backslashes
			part = &syntax.SglQuoted{Value: escaped.ReplaceAllString(plain.Value, "$1")}
		}
		quoted.Parts = append(quoted.Parts, part)
	}
	return s.expandWith(expand.Literal, quoted)
}

// expandWith returns "" for a word that has no value, such as a division by zero.
func (s shellScript) expandWith(expander func(*expand.Config, *syntax.Word) (string, error), word *syntax.Word) string {
	defer func() { _ = recover() }() // the library panics on some values, such as a NUL in ${A@Q}
	syntax.Walk(word, onlyRead)
	value, _ := expander(&expand.Config{
		Env:       expand.FuncEnviron(s.variable),
		CmdSubst:  s.substitute,
		ProcSubst: func(process *syntax.ProcSubst) (string, error) { return s.sourceOf(process), nil },
	}, word)
	return value
}

// onlyRead keeps ${A:=b} from assigning, and ${A:?b} from failing: the image or the script may set A.
func onlyRead(node syntax.Node) bool {
	reference, ok := node.(*syntax.ParamExp)
	if !ok || reference.Exp == nil {
		return true
	}
	switch reference.Exp.Op {
	case syntax.AssignUnset, syntax.AssignUnsetOrNull:
		reference.Exp.Op = syntax.DefaultUnsetOrNull
	case syntax.ErrorUnset, syntax.ErrorUnsetOrNull:
		reference.Exp = nil
	}
	return true
}

func (s shellScript) variable(name string) string {
	// For ~USER, the library asks for "HOME USER", and then looks among this machine's users.
	if user, isHome := strings.CutPrefix(name, "HOME "); isHome {
		return "~" + user
	}
	if value, isSet := s.assigned[name]; isSet {
		return value
	}
	return s.container.Env[name]
}

// substitute writes the file for $(cat FILE) and $(<FILE), also if a fallback follows. Any other command
// stays as it is.
func (s shellScript) substitute(out io.Writer, substitution *syntax.CmdSubst) error {
	text := s.sourceOf(substitution)
	if name := fileRead(substitution); name != nil {
		text = strings.TrimSpace(s.container.file(s.expandWord(name)).Text)
	}
	_, err := io.WriteString(out, text)
	return err
}

// fileRead returns the name of the file that a substitution only reads, or nil.
func fileRead(substitution *syntax.CmdSubst) *syntax.Word {
	if len(substitution.Stmts) != 1 {
		return nil
	}
	statement := substitution.Stmts[0]
	if either, ok := statement.Cmd.(*syntax.BinaryCmd); ok && either.Op == syntax.OrStmt {
		statement = either.X
	}
	switch command := statement.Cmd.(type) {
	case nil:
		if len(statement.Redirs) == 1 && statement.Redirs[0].Op == syntax.RdrIn {
			return statement.Redirs[0].Word
		}
	case *syntax.CallExpr:
		if len(command.Args) == 2 && command.Args[0].Lit() == "cat" {
			return command.Args[1]
		}
	}
	return nil
}

func (s shellScript) sourceOf(node syntax.Node) string {
	end := min(node.End().Offset(), uint(len(s.text)))
	return s.text[min(node.Pos().Offset(), end):end]
}

// quoteWords returns the text that a shell reads as the given words.
func quoteWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i], _ = syntax.Quote(word, syntax.LangBash) // it fails only for a NUL, which no argument has
	}
	return strings.Join(quoted, " ")
}
