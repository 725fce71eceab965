//det:ring0

package scenarios

import (
	"strings"

	"pestle/checker"
	"pestle/internal/form"
	"pestle/systems/target"
)

// Limits of a system file. docs/reference/system-file-keys.md lists them.
const (
	maxSystemFile    = 1 << 20 // bytes
	maxSystemNodes   = 9
	maxSystemWords   = 256 // words of one command
	maxSystemEntries = 64  // settings, choices of one setting, variables, files

	// The maximum is below the two minutes after which a run gives up on any broker.
	minStartWithin, maxStartWithin = 100 * millisecond, 110 * second
)

// systemKeys returns the table of the keys of a system file. Each setting has its own keys,
// so the table depends on the names of the settings.
func systemKeys(settings []string) form.Table {
	var can []string
	for _, c := range target.Describable() {
		can = append(can, string(c))
	}
	var sizes []int64
	for n := range int64(maxSystemNodes) {
		sizes = append(sizes, n+1)
	}
	const command = "a list with a program and its arguments"
	flag := func(path, byDefault, about string) form.Key {
		return form.Key{Path: path, Shape: form.Any, Form: "true or false", Default: byDefault, About: about}
	}
	table := form.Table{
		{Path: "name", Shape: form.Slug, Required: true, About: "The name of the system. Reports and gate policies call it `file:NAME`."},
		{Path: "about", Shape: form.Text, Hi: 2000, About: "A description of the system."},
		{Path: "nodes", Shape: form.OneOf, Set: sizes, Default: "1", About: "The supported numbers of nodes. The smallest is the default of `target.nodes`."},
		{Path: "start", Shape: form.Any, Form: command, Required: true, About: "The command that runs one node in the foreground. It is the same for every restart. `target.flags` are appended to it."},
		{Path: "client", Shape: form.Any, Form: command, Required: true, About: "The command that runs the client, once for each producer and consumer, and once for the harness's own requests."},
		{Path: "prepare", Shape: form.Any, Form: command, About: "A command that runs once for each node before its first start, for example to format `{data}`. It must exit with 0 within two minutes."},
		{Path: "env", Shape: form.Any, Form: "a mapping of variable names to values", About: "Environment variables that are added for `start` and `prepare`."},
		{Path: "files", Shape: form.Any, Form: "a mapping of file names to contents", About: "Files that are written for each node into the directory `{files}`, before `prepare` runs."},
		{Path: "start_within", Shape: form.Duration, Lo: minStartWithin, Hi: maxStartWithin, Default: "1m", About: "How long a node may take to become ready at its first start. After that, the run ends with an error."},
		{Path: "user", Shape: form.Any, Form: "a user name, or UID:GID", About: "The user that runs `start` and `prepare`, and owns `{data}` and `{files}`, if Pestle runs as root. Otherwise they run as you."},
		{Path: "stop_signal", Shape: form.Choice, Choices: form.StopSignals(), Default: "SIGTERM", About: "The signal that stops a node gracefully, in the fault `stop` and at the end of a run."},
		{Path: "stop_codes", Shape: form.Any, Form: "a list of exit codes", About: "The exit codes with which a node ends after a graceful stop, besides 0, 143, and 128 plus the number of `stop_signal`."},
		{Path: "can", Shape: form.Choices, Choices: can, About: "The capabilities of the system and its client. A scenario that needs another one is refused."},
		{Path: "settings", Shape: form.Map, About: "The options that a scenario can choose in `target.settings`. Each is also a placeholder."},
	}
	for _, name := range settings {
		at := "settings." + name
		table = append(table,
			form.Key{Path: at, Shape: form.Map, About: "One setting. Its name has lower-case letters, digits, `_` and `-`."},
			form.Key{Path: at + ".about", Shape: form.Text, Hi: 2000, About: "A description of the setting."},
			form.Key{Path: at + ".choices", Shape: form.Any, Form: "a list of values, or a mapping of values to lists of arguments", Required: true, About: "The allowed values. The first is the default, and should be the safe one. With a mapping, the placeholder stands for the arguments of the chosen value."})
	}
	return append(table, form.Table{
		{Path: "peers", Shape: form.Map, About: "How `{peers}` lists the nodes."},
		{Path: "peers.each", Shape: form.Any, Form: "a string or a list of arguments", Default: "{peer}", About: "The text for one node, with that node's placeholders. With a list, `{peers}` stands for these arguments, repeated for each node."},
		{Path: "peers.separator", Shape: form.Any, Form: "a string", Default: ",", About: "The text between two nodes."},
		flag("peers.self", "true", "Whether the list includes the node that is being started."),
		{Path: "promises", Shape: form.Map, About: "What the system guarantees, which decides the properties that are checked."},
		{Path: "promises.order", Shape: form.Choice, Choices: orders(), Default: string(checker.OrderNone), About: "The order of first deliveries. With `partition`, a channel with one consumer gets each producer's messages in publish order. With `undisturbed`, messages in transit to a consumer that disconnects are exempt. A backlog that was published while the consumer was dead is not."},
		flag("promises.available", "false", "Whether the system serves clients while a minority of its nodes is down."),
		flag("promises.punctual", "false", "Whether leases and delays end on time, to the millisecond."),
		flag("promises.counts_attempts", "false", "Whether every delivery has an exact count in `attempts`."),
		flag("promises.atomic_batches", "false", "Whether a channel receives all messages of one send or none."),
		flag("promises.unique_positions", "false", "Whether a position is never reused, even after a crash."),
		flag("promises.survives_power_loss", "false", "Whether one node keeps every acknowledged message through a power loss. A [sweep](../guides/other-tools.md#the-trials) then also cuts the power."),
		{Path: "promises.not", Shape: form.Any, Form: "a mapping of property names to reasons", About: "The properties that the system does not guarantee. They are not checked, and the report gives the reason. " +
			"It can also list the hazards that the system does not survive: " + strings.Join(target.FragileHazards(), ", ") + "."},
		{Path: "log", Shape: form.Map, About: "Phrases that rank the [entries of a node's log](reports.md#broker-logs) in reports, in addition to log levels and panics. Case does not matter. The first list that matches decides."},
		{Path: "log.ignore", Shape: form.Any, Form: "a list of phrases", About: "Entries that reports omit."},
		{Path: "log.serious", Shape: form.Any, Form: "a list of phrases", About: "Signs of damaged or lost data, at any log level."},
		{Path: "log.expected", Shape: form.Any, Form: "a list of phrases", About: "Normal consequences of faults."},
		{Path: "log.error", Shape: form.Any, Form: "a list of phrases", About: "Errors that their log level does not mark as such."},
	}...)
}

func orders() []string {
	return []string{string(checker.OrderNone), string(checker.OrderPartition), string(checker.OrderUndisturbed)}
}

// keysFor returns the table of scenario keys for a described system, which has its own kind,
// sizes and settings. For nil it returns the table for the built-in systems.
func keysFor(d *target.Description) form.Table {
	if d == nil {
		return keys()
	}
	var table form.Table
	for _, k := range keys() {
		switch {
		case k.Path == "target.nodes":
			k.Set = nil
			for _, n := range d.Nodes {
				k.Set = append(k.Set, int64(n))
			}
		case k.Path == "target.settings":
			table = append(table, k)
			for _, s := range d.Settings {
				table = append(table, form.Key{Path: k.Path + "." + s.Name, Shape: form.Drawn, Choices: s.Choices, Verbatim: true})
			}
			continue
		case strings.HasPrefix(k.Path, "target.settings."):
			continue
		}
		table = append(table, k)
	}
	return table
}
