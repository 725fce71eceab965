// Package doctest extracts the shell commands of the README and the guides, so that tests
// can check and execute them.
//
// The "sh" blocks of a page form one shell session that starts in an empty folder, with
// pestle on PATH. Every command must exit with 0. Comments in the Markdown, each on a line
// of its own before a code block, change that:
//
//	<!-- not run: REASON -->      the block is not executed
//	<!-- file: NAME -->           the block, in any language, is saved as the file NAME
//	<!-- run in: checkout -->     the block is executed in the source tree
//	<!-- setup: COMMAND -->       COMMAND first creates the situation that the text describes
//
// So do these endings of the comment after a one-line command:
//
//	exit 1                        the command must exit with that code
//	until Ctrl-C                  the command is a server: it must print a line, and
//	                              exit with 0 when it is interrupted
package doctest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Page is one Markdown file of the documentation.
type Page struct {
	Path   string // relative to the root of the source tree, with slashes
	Blocks []Block
}

// Block is one fenced code block and the directives before it.
type Block struct {
	Language   string
	Line       int      // number of the first line inside the fences, from 1
	Lines      []string // without the indentation of the fence
	NotRun     string   // the reason why the block is not executed; empty if it is
	File       string   // the file that the block is saved as; empty if none
	InCheckout bool
	Setup      []string
}

// IsShell reports whether the block holds shell commands.
func (b Block) IsShell() bool {
	return b.Language == "sh" || b.Language == "bash" || b.Language == "shell"
}

// Pages reads the Markdown files at the top of the source tree, below docs/ and of the Python client.
func Pages(root string) ([]Page, error) {
	var pages []Page
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "client/python/*.md"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			path, err := filepath.Rel(root, file)
			if err != nil {
				return nil, err
			}
			page, err := Parse(filepath.ToSlash(path), string(text))
			if err != nil {
				return nil, err
			}
			pages = append(pages, page)
		}
	}
	return pages, nil
}

var (
	fence     = regexp.MustCompile("^( *)(```+)([\\w-]*) *$")
	directive = regexp.MustCompile(`^ *<!-- (not run|file|run in|setup): *(.*?) *--> *$`)
)

// Parse finds the code blocks of a page.
func Parse(path, text string) (Page, error) {
	page := Page{Path: path}
	var (
		block           Block
		indent, closing string // indentation and closing fence of the current code block; closing is empty outside a block
		pending         int    // line of a directive comment whose code block has not been seen yet
	)
	for i, line := range strings.Split(text, "\n") {
		number := i + 1
		if closing != "" {
			if strings.TrimSpace(line) == closing {
				page.Blocks = append(page.Blocks, block)
				block, closing = Block{}, ""
			} else {
				block.Lines = append(block.Lines, strings.TrimPrefix(line, indent))
			}
		} else if m := fence.FindStringSubmatch(line); m != nil {
			indent, closing, pending = m[1], m[2], 0
			block.Language, block.Line = m[3], number+1
		} else if m := directive.FindStringSubmatch(line); m != nil {
			if err := block.apply(m[1], m[2]); err != nil {
				return Page{}, fmt.Errorf("%s:%d: %w", path, number, err)
			}
			pending = number
		} else if pending != 0 && strings.TrimSpace(line) != "" {
			break
		}
	}
	switch {
	case closing != "":
		return Page{}, fmt.Errorf("%s:%d: the code block is never closed", path, block.Line-1)
	case pending != 0:
		return Page{}, fmt.Errorf("%s:%d: the directive must come directly before a code block", path, pending)
	}
	return page, nil
}

// apply records a directive, such as "not run", from an HTML comment before the block.
func (b *Block) apply(name, value string) error {
	switch {
	case value == "":
		return fmt.Errorf("the directive %q needs a value", name)
	case name == "not run":
		b.NotRun = value
	case name == "setup":
		b.Setup = append(b.Setup, value)
	case name == "file" && filepath.IsLocal(value):
		b.File = value
	case name == "run in" && value == "checkout":
		b.InCheckout = true
	default:
		return fmt.Errorf("%q is not a valid value of the directive %q", value, name)
	}
	return nil
}
