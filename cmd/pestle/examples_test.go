package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pestle/cmd/internal/doctest"
	"pestle/internal/testsize"
)

// An example in the help either works in an empty folder, or has a comment that says what it needs.
// A comment behind a command covers that command. One on a line of its own covers all later ones.
var statesNeed = regexp.MustCompile(`#.*\b[Nn]eeds?\b`)

// quickCommand matches the commands that a test may run. They end within seconds, and touch nothing
// outside the current folder unless they match leavesFolder.
var (
	quickCommand = regexp.MustCompile(`^(echo |pestle (run|plan|campaign|replay|check|gate|merge|init|scenarios|systems (list|capabilities)|explore --|certs|version|help))`)
	leavesFolder = regexp.MustCompile(`--world|targets/|[ =]/`)
)

// simulates matches the commands that take seconds of CPU time for each seed.
var simulates = regexp.MustCompile(`^pestle (run|campaign) `)

// selfContained returns the lines of a command's examples that do not say what they need.
func selfContained(examples string) (lines []string) {
	for line := range strings.Lines(examples) {
		line = strings.TrimSpace(line)
		isComment := strings.HasPrefix(line, "#")
		switch {
		case isComment && statesNeed.MatchString(line):
			return lines
		case line != "" && !isComment && !statesNeed.MatchString(line):
			lines = append(lines, line)
		}
	}
	return lines
}

func isQuick(line string) bool {
	return quickCommand.MatchString(line) && !leavesFolder.MatchString(line)
}

func commandsWithHelp() []*cobra.Command {
	root := rootCommand()
	return append(documentedCommands(root), root)
}

func TestStaticExampleIsRunOrSaysWhatItNeeds(t *testing.T) {
	for _, cmd := range commandsWithHelp() {
		for _, line := range selfContained(cmd.Example) {
			if !isQuick(line) {
				t.Errorf("%s --help: no test runs %q, and no comment says what it needs", cmd.CommandPath(), line)
			}
		}
	}
}

func TestExamplesWorkInAnEmptyFolder(t *testing.T) {
	testsize.Slow(t)
	t.Parallel()
	for _, cmd := range commandsWithHelp() {
		lines := slices.DeleteFunc(selfContained(cmd.Example), func(line string) bool { return !isQuick(line) })
		if len(lines) == 0 {
			continue
		}
		t.Run(cmd.CommandPath(), func(t *testing.T) {
			if slices.ContainsFunc(lines, simulates.MatchString) {
				testsize.Large(t)
			}
			t.Parallel()
			sessionLength := len(lines)
			if slices.Contains(showsAlternatives, cmd.CommandPath()) {
				sessionLength = 1
			}
			for session := range slices.Chunk(lines, sessionLength) {
				runInEmptyFolder(t, session)
			}
		})
	}
}

// showsAlternatives lists the commands whose examples write the same files, and so need a folder each.
var showsAlternatives = []string{"pestle init", "pestle certs create"}

func runInEmptyFolder(t *testing.T, lines []string) {
	t.Helper()
	page := doctest.Page{Path: "--help", Blocks: []doctest.Block{{Language: "sh", Lines: lines}}}
	shell := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", page.Script())
	shell.Dir = t.TempDir()
	shell.Env = append(os.Environ(), "XDG_CACHE_HOME="+t.TempDir())
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("%v; the output ends with:\n%s", err, out[max(0, len(out)-4000):])
	}
}

func TestStaticREADMEHasTheExamplesOfTheHelpInTheirOrder(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	// The help works in an empty folder, so it has built-in scenarios for the README's file.
	builtIn := strings.NewReplacer("orders.yaml --seed 7 --set target.nodes=1", "first-light --seed 7", "orders.yaml", "hazards")
	rest := builtIn.Replace(string(readme))
	for line := range strings.Lines(rootCommand().Example) {
		command, _, _ := strings.Cut(line, "#")
		command = strings.TrimSpace(command)
		_, after, found := strings.Cut(rest, command)
		if !found {
			t.Fatalf("the README lacks %q, or has it before an earlier example of the help", command)
		}
		rest = after
	}
}
