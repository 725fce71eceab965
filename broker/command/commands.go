package command

import "github.com/spf13/cobra"

// Commands returns the top-level commands, in the order in which the help lists them. The
// broker runs on the given machine.
func Commands(machine Machine) []*cobra.Command {
	return []*cobra.Command{
		brokerCommand(machine),
		clusterCommand(),
		adminCommand(),
		lookupdCommand(),
		certsCommand(),
		topicCommand(),
		channelCommand(),
		messageCommand(),
		tokenCommand(),
		pubCommand(),
		tailCommand(),
		toFileCommand(),
		statCommand(),
		importNSQCommand(),
	}
}

// Names returns the names of the top-level commands, in the order of Commands.
func Names() []string {
	var names []string
	for _, cmd := range Commands(RealMachine{}) {
		names = append(names, cmd.Name())
	}
	return names
}
