package main

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"pestle/internal/cli"
)

// executeLine runs pestle in this process and returns its exit code and all its output.
func executeLine(t *testing.T, args ...string) (int, string) {
	t.Helper()
	var out bytes.Buffer
	root := rootCommand()
	root.SetOut(&out)
	root.SetErr(&out)
	return cli.Execute(t.Context(), root, args), out.String()
}

// documentedCommands returns the commands for users and maintainers, parents first.
func documentedCommands(parent *cobra.Command) (list []*cobra.Command) {
	for _, cmd := range parent.Commands() {
		if !cmd.Hidden || slices.Contains(maintainerCommands, cmd.CommandPath()) {
			list = append(append(list, cmd), documentedCommands(cmd)...)
		}
	}
	return list
}

// checkFits fails the test unless text fits into a terminal of the given size.
func checkFits(t *testing.T, text string, columns, rows int) {
	t.Helper()
	if n := strings.Count(text, "\n"); n > rows {
		t.Errorf("the text has %d lines, want at most %d:\n%s", n, rows, text)
	}
	for line := range strings.SplitSeq(text, "\n") {
		if utf8.RuneCountInString(line) > columns {
			t.Errorf("a line has more than %d columns: %s", columns, line)
		}
	}
}

func TestRootHelpFitsOnOneScreen(t *testing.T) {
	for _, args := range [][]string{{}, {"--help"}, {"-h"}, {"help"}} {
		code, help := executeLine(t, args...)
		if code != exitPass {
			t.Errorf("pestle %v: exit code %d", args, code)
		}
		checkFits(t, help, 80, 23) // one row is left for the prompt
		if !strings.Contains(help, "pestle help --all") {
			t.Errorf("pestle %v does not say where the other commands are:\n%s", args, help)
		}
	}
	root := rootCommand()
	for _, name := range mainCommands {
		if cmd, _, _ := root.Find([]string{name}); cmd.Name() != name {
			t.Errorf("the main command %s does not exist", name)
		}
	}
}

func TestFullHelpListsEveryCommandExceptInternalOnes(t *testing.T) {
	_, help := executeLine(t, "help", "--all")
	for _, cmd := range rootCommand().Commands() {
		if !cmd.Hidden && !strings.Contains(help, "\n  "+cmd.Name()+" ") {
			t.Errorf("the full help lacks %s", cmd.Name())
		}
	}
	if strings.Contains(help, "Additional Commands") {
		t.Errorf("a command has no group:\n%s", help)
	}
	for _, name := range []string{"workload", "stop-faults", "agent", "campaign-worker", "shrink-worker", "explore", "selftest", "track-record"} {
		if strings.Contains(help, "\n  "+name+" ") {
			t.Errorf("the help lists the internal command %s", name)
		}
		if code, out := executeLine(t, name, "--help"); code != exitPass || !strings.Contains(out, "pestle "+name) {
			t.Errorf("pestle %s --help: exit code %d:\n%s", name, code, out)
		}
	}
}

func TestHelpOmitsFlagsThatFewNeed(t *testing.T) {
	for name, flag := range map[string]string{"run": "plant", "shrink": "save", "campaign": "claim"} {
		if _, help := executeLine(t, name, "--help"); strings.Contains(help, "--"+flag) {
			t.Errorf("pestle %s --help shows --%s", name, flag)
		}
		if _, out := executeLine(t, name, "--"+flag); !strings.Contains(out, "needs an argument") {
			t.Errorf("pestle %s does not know --%s: %s", name, flag, out)
		}
	}
}

func TestUnknownSubcommandIsAUsageError(t *testing.T) {
	cli.Walk(rootCommand(), func(parent *cobra.Command) {
		if !parent.HasSubCommands() {
			return
		}
		path := strings.Fields(parent.CommandPath())[1:]
		for _, args := range [][]string{
			slices.Concat(path, []string{"nonsense"}),
			slices.Concat(path, []string{"nonsense", "--help"}),
			slices.Concat(path, []string{"nonsense", "--no-such-flag"}),
			slices.Concat([]string{"help"}, path, []string{"nonsense"}),
		} {
			if code, out := executeLine(t, args...); code != exitUsage || !strings.Contains(out, `unknown command "nonsense"`) {
				t.Errorf("pestle %v: exit code %d: %.200s", args, code, out)
			}
		}
	})
	for line, want := range map[string]string{
		"campaig":                           "did you mean campaign?",
		"cluster statsu --json":             "did you mean status?",
		"cluster --http 127.0.0.1:1 statsu": "did you mean status?",
		"bench nonsense":                    "use one of: publish, broker",
		"version nonsense":                  `unexpected argument "nonsense"`,
		"gate --policy gate.yaml":           "missing argument CAMPAIGN",
	} {
		if code, out := executeLine(t, strings.Fields(line)...); code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("pestle %s: exit code %d and %q, want %d and %q", line, code, out, exitUsage, want)
		}
	}
	if code, out := executeLine(t, "bench"); code != exitPass || !strings.Contains(out, "Usage:\n  pestle bench [command]\n") {
		t.Errorf("pestle bench: exit code %d:\n%s", code, out)
	}
}

func TestCompletion(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"first-try.yaml", "first-notes.txt"} {
		if err := os.WriteFile(name, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// The last word of each expectation is cobra's directive: 0 offers files, 4 does not,
	// 8 offers files with the listed extensions, and 16 offers directories.
	for line, want := range map[string]string{
		"camp":                                 "campaign :4",
		"track":                                ":4",
		"run first-":                           "first-light first-try.yaml :4",
		"run ./":                               "yaml yml json :8",
		"campaign swarm --world ":              "sim process docker vm :4",
		"run swarm --seed ":                    ":4",
		"replay ":                              ":16",
		"check ":                               ":0",
		"gate --policy ":                       ":0",
		"init kaf":                             "kafka :4",
		"systems install kaf":                  "kafka :4",
		"selftest build ack-b":                 "ack-before-fsync :4",
		"selftest --only lease-forgotten,mino": "lease-forgotten,minority-ack :4",
		"broker --durab":                       "--durability :4",
		"broker --durability ":                 "fsync memory :4",
		"broker --durability=m":                "memory :4",
		"broker --data-path ":                  ":16",
	} {
		code, out := executeLine(t, append([]string{cobra.ShellCompNoDescRequestCmd}, strings.Split(line, " ")...)...)
		out, _, _ = strings.Cut(out, "Completion ended")
		if got := strings.Join(strings.Fields(out), " "); code != exitPass || got != want {
			t.Errorf("completing %q: exit code %d and %q, want %q", line, code, got, want)
		}
	}
}
