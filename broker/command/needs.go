package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"pestle/internal/cli"
)

const (
	runningBroker = "a running broker"
	backupFile    = "a file from pestle broker backup"
)

// exampleNeeds maps a command to the things that its examples need. The entry of a top-level command also
// covers those of its subcommands that have none.
var exampleNeeds = map[string]string{
	"broker":               "an existing data directory, and free ports",
	"broker backup":        "a running broker, or the directory of a stopped one",
	"broker verify-backup": backupFile,
	"broker restore":       backupFile,
	"broker salvage":       "the directory of a stopped broker",
	"cluster":              "a running cluster",
	"admin":                runningBroker,
	"lookupd":              "free ports, and the directory /tmp/data",
	"topic":                runningBroker,
	"topic apply":          "a running broker, and a file of topics",
	"channel":              runningBroker,
	"message":              runningBroker,
	"token":                "a running broker, except with --access-file",
	"pub":                  runningBroker,
	"tail":                 runningBroker,
	"to-file":              runningBroker,
	"stat":                 runningBroker,
	"import-nsq":           "the directory of a stopped nsqd, and a running broker",
}

// AddNeeds starts the examples of the broker's commands below root with a line that says what they need.
func AddNeeds(root *cobra.Command) {
	cli.Walk(root, func(cmd *cobra.Command) {
		path := strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")
		topLevel, _, _ := strings.Cut(path, " ")
		need := cmp.Or(exampleNeeds[path], exampleNeeds[topLevel])
		if need != "" && cmd.Example != "" {
			cmd.Example = "  # Needs " + need + ":\n" + cmd.Example
		}
	})
}
