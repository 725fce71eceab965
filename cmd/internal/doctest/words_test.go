package doctest

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode"
)

// retiredWords maps the forms of each word that Pestle's texts no longer use to the term
// to use instead.
var retiredWords = map[string]string{
	"bit turns":                          "bit flips",
	"atlas":                              "fault model",
	"befell":                             "happened to",
	"bite, bites":                        "takes effect",
	"breach, breaches, breached":         "violation",
	"crew":                               "worker pool",
	"debt, debts":                        "pending restore command",
	"deed, deeds":                        "admin operation",
	"desk":                               "request directory",
	"diary":                              "event writer",
	"felt":                               "took effect",
	"hurt, hurts":                        "inject a fault into",
	"impose, imposes, imposed, imposing": "inject",
	"judge, judges, judged, judging":     "check",
	"last words":                         "log tail",
	"lent":                               "external",
	"lift, lifts, lifted":                "heal",
	"mend, mends, mended, mending":       "fix, repair or heal",
	"misset":                             "skew",
	"nursery":                            "spawner thread",
	"processor, processors":              "CPU",
	"reign, reigns":                      "leadership period",
	"spoil, spoils, spoilt":              "corrupt",
	"take root, takes root":              "requires root",
}

// filesWithReleasedWords lists the files that may use the words that this test bans, with
// the reason for each.
var filesWithReleasedWords = map[string]string{
	"campaign/stored/old_counters.go": "two of its sentences are keys in stored verdicts",
}

// releasedName matches names, as opposed to prose: a code span, a struct tag, a flag, or
// words joined into an identifier. Names may contain banned words, because they cannot
// change once released.
var releasedName = regexp.MustCompile("`[^`\n]+`|json:\"[^\"]*\"|\\w*([-_/.]\\w+)+")

// TestStaticRetiredWordsAreNotUsed checks the documentation and the string literals of non-test Go
// files, which include all help texts. A literal without a space is a name, and is skipped.
func TestStaticRetiredWordsAreNotUsed(t *testing.T) {
	const root = "../../.."
	replacements := map[string]string{}
	for words, replacement := range retiredWords {
		for word := range strings.SplitSeq(words, ", ") {
			replacements[word] = replacement
		}
	}
	checked := 0
	check := func(file string, line int, text string) {
		checked++
		for i, text := range strings.Split(text, "\n") {
			for _, word := range retiredIn(text, replacements) {
				t.Errorf("%s:%d: write %q instead of %q", file, line+i, replacements[word], word)
			}
		}
	}
	tree := os.DirFS(root)
	err := fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if name := entry.Name(); entry.IsDir() && (name == "testdata" || name == "runs" || name == ".git") {
			return fs.SkipDir
		}
		isGo := path.Ext(file) == ".go" && !strings.HasSuffix(file, "_test.go")
		isPage := path.Ext(file) == ".md" && (strings.HasPrefix(file, "docs/") || file == "README.md")
		if !isGo && !isPage || filesWithReleasedWords[file] != "" {
			return nil
		}
		source, err := fs.ReadFile(tree, file)
		if isGo {
			eachSentenceLiteral(source, func(line int, text string) { check(file, line, text) })
		} else {
			check(file, 1, string(source))
		}
		return err
	})
	if err != nil || checked < 1000 {
		t.Errorf("checked only %d texts; error: %v", checked, err)
	}
}

// retiredIn returns the banned words and two-word phrases (the keys of replacements) in a
// line. It ignores those inside identifiers, flags and code spans.
func retiredIn(line string, replacements map[string]string) []string {
	find := func(line string) (found []string) {
		previous := ""
		for word := range strings.FieldsFuncSeq(strings.ToLower(line), func(r rune) bool { return !unicode.IsLetter(r) }) {
			for _, phrase := range []string{word, previous + " " + word} {
				if replacements[phrase] != "" {
					found = append(found, phrase)
				}
			}
			previous = word
		}
		return found
	}
	if len(find(line)) == 0 {
		return nil // spares most lines the slow regular expression
	}
	return find(releasedName.ReplaceAllString(line, " "))
}

// eachSentenceLiteral calls visit with each string literal in Go source that contains a space.
func eachSentenceLiteral(source []byte, visit func(line int, text string)) {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", -1, len(source))
	s.Init(file, source, nil, 0)
	for pos, kind, literal := s.Scan(); kind != token.EOF; pos, kind, literal = s.Scan() {
		if kind == token.STRING && strings.Contains(literal, " ") {
			visit(file.Line(pos), strings.ReplaceAll(literal[1:len(literal)-1], `\n`, " "))
		}
	}
}
