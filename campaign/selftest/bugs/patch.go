package bugs

import (
	"fmt"
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bluekeyes/go-gitdiff/gitdiff"
)

// Apply returns the files that the bug's patch changes, by their path in the source tree.
// A hunk is located by its code alone: line numbers, comments, blank lines and alignment
// are ignored, so editing a comment in the broker never breaks a patch.
func (b Bug) Apply(source string) (map[string]string, error) {
	patch, err := files.Open(b.Name + ".patch")
	if err != nil {
		return nil, err
	}
	parts, _, err := gitdiff.Parse(patch)
	if err != nil {
		return nil, fmt.Errorf("read the patch of %s: %w", b.Name, err)
	}
	changed := map[string]string{}
	for _, part := range parts {
		original, err := os.ReadFile(filepath.Join(source, part.OldName))
		if err != nil {
			return nil, fmt.Errorf("apply the patch of %s: %w", b.Name, err)
		}
		text := string(original)
		for _, hunk := range part.TextFragments {
			if text, err = applyHunk(text, hunk); err != nil {
				return nil, fmt.Errorf("apply the patch of %s to %s: %w; rewrite the patch for the current code", b.Name, part.OldName, err)
			}
		}
		changed[part.OldName] = text
	}
	if len(changed) == 0 {
		return nil, fmt.Errorf("the patch of %s changes nothing", b.Name)
	}
	return changed, nil
}

// applyHunk replaces the one place in text whose code equals the old side of the hunk.
func applyHunk(text string, hunk *gitdiff.TextFragment) (string, error) {
	var oldLines, newLines []string
	for _, line := range hunk.Lines {
		if line.Old() {
			oldLines = append(oldLines, line.Line)
		}
		if line.New() {
			newLines = append(newLines, line.Line)
		}
	}
	lines := slices.Collect(strings.Lines(text))
	have, indexes := codeLines(lines)
	want, _ := codeLines(oldLines)
	var matches []int
	for i := 0; len(want) > 0 && i+len(want) <= len(have); i++ {
		if slices.Equal(have[i:i+len(want)], want) {
			matches = append(matches, i)
		}
	}
	if len(matches) != 1 {
		return "", fmt.Errorf("the hunk for line %d matches %d places instead of exactly one", hunk.OldPosition, len(matches))
	}
	first, last := indexes[matches[0]], indexes[matches[0]+len(want)-1]
	return strings.Join(slices.Replace(lines, first, last+1, newLines...), ""), nil
}

// codeLines returns the tokens of each line that holds code, and the index of that line.
func codeLines(lines []string) (code []string, indexes []int) {
	for i, line := range lines {
		var (
			s      scanner.Scanner
			tokens []string
		)
		s.Init(token.NewFileSet().AddFile("", -1, len(line)), []byte(line), nil, 0)
		for _, tok, literal := s.Scan(); tok != token.EOF; _, tok, literal = s.Scan() {
			if tok != token.SEMICOLON {
				tokens = append(tokens, tok.String()+literal)
			}
		}
		if len(tokens) > 0 {
			code, indexes = append(code, strings.Join(tokens, " ")), append(indexes, i)
		}
	}
	return code, indexes
}
