package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pestle/cmd/internal/doctest"
)

// commandLine matches a call of pestle up to the end of its arguments.
var commandLine = regexp.MustCompile("(?:^|[ `(]|\\./)pestle ([a-z][^`|#;&)]*)")

// Every subcommand and flag that the documentation mentions must exist. This also covers
// commands that cannot be executed in a test: slow ones, ones that need another machine,
// and fragments in prose or --help.
func TestStaticDocumentedCommandsAndFlagsExist(t *testing.T) {
	root := rootCommand()
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	checked := 0
	check := func(place, text string) {
		for _, m := range commandLine.FindAllStringSubmatch(text, -1) {
			checked++
			if problem := unknownPart(root, strings.Fields(m[1])); problem != "" {
				t.Errorf("%s: pestle %s: %s", place, m[1], problem)
			}
		}
	}
	pages, err := doctest.Pages("../..")
	if err != nil {
		t.Fatal(err)
	}
	inlineCode := regexp.MustCompile("`(\\./)?pestle [^`\n]*`")
	for _, page := range pages {
		for _, b := range page.Blocks {
			for i, line := range b.Lines {
				if b.IsShell() && !strings.HasPrefix(line, "git ") && !strings.HasPrefix(line, "go ") {
					command, _, _ := strings.Cut(line, "# ")
					check(fmt.Sprintf("%s:%d", page.Path, b.Line+i), command)
				}
			}
		}
		text, err := os.ReadFile(filepath.Join("../..", page.Path))
		if err != nil {
			t.Fatal(err)
		}
		for _, code := range inlineCode.FindAllString(string(text), -1) {
			check(page.Path, code)
		}
	}
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for line := range strings.Lines(cmd.Example) {
			command, _, _ := strings.Cut(line, "# ")
			check(cmd.CommandPath()+" --help", strings.TrimSpace(command))
		}
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(root)
	if checked < 100 {
		t.Errorf("only %d commands were found; the extraction is broken", checked)
	}
}

// unknownPart names the first subcommand or flag of a command line that does not exist.
func unknownPart(root *cobra.Command, words []string) string {
	cmd, _, err := root.Find(words)
	if err != nil || cmd == root {
		return "there is no such command"
	}
	cmd.InitDefaultHelpFlag()
	for _, word := range words {
		name, isFlag := strings.CutPrefix(word, "--")
		name, _, _ = strings.Cut(name, "=")
		if isFlag && name != "" && cmd.Flag(name) == nil {
			return cmd.CommandPath() + " has no flag --" + name
		}
	}
	return ""
}
