package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/run/process"
	"pestle/scenarios"
	"pestle/systems/target"
)

// namesFile reports whether the argument of pestle init is meant as a file, and not as a system.
func namesFile(argument string) bool {
	if _, err := target.Find(argument); err == nil {
		return false
	}
	info, err := os.Stat(argument)
	return strings.ContainsAny(argument, "./") || err == nil && !info.IsDir()
}

// initFromConfig writes the scenario for a broker's configuration file.
func initFromConfig(cmd *cobra.Command, path string, asJSON bool) error {
	file, err := target.ReadConfig("", path)
	if err != nil {
		return err
	}
	name := file.Kind + "-config"
	text, err := scenarios.DraftForConfig(file, name, path)
	if err != nil {
		return err
	}
	name += ".yaml"
	if err := createFile(name, text); err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if asJSON {
		return json.NewEncoder(out).Encode(map[string]any{
			"file": name, "kind": file.Kind, "nodes": file.Nodes,
			"overridden": append([]target.Override{}, file.Overridden...), "notes": append([]string{}, file.Notes...),
		})
	}
	fmt.Fprintf(out, "broker    %s on %s, because %s\n", file.Kind, format.Counted(int64(file.Nodes), "node"), format.Printable(file.WhyNodes))
	for _, line := range scenarios.ConfigLines(&file.Config) {
		fmt.Fprintln(out, format.Printable(line))
	}
	fmt.Fprintf(out, "\nCreated %s. To run it:\n%s  pestle run %s\n%s", name, installLine(file.Kind), name, assumptionsOf(name)+unseenTopicsOf(file))
	if !process.Privileged() {
		fmt.Fprintln(out, "The broker must be kept from the hosts and paths that the file names. "+process.HowToConfine)
	}
	return nil
}

// unseenTopicsOf returns a paragraph if the file does not show the owner's topics, or "".
func unseenTopicsOf(file target.ConfigFile) string {
	if file.Unseen == "" {
		return ""
	}
	t := target.Target{Kind: file.Kind, Nodes: file.Nodes, Config: &file.Config}
	text := "The test does not see your topics, because " + file.Unseen + ". The gate exits with 3 until you " + t.WaysToKnowTopics() +
		". Its policy can also have accept: [" + gap.TopicsUnseen + "]."
	return "\n" + reports.Wrap(text, 0) + "\n"
}
