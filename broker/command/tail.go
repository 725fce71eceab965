package command

import (
	"github.com/spf13/cobra"

	"pestle/broker/internal/nsqtool"
	"pestle/broker/state"
)

func tailCommand() *cobra.Command {
	var f consumerFlags
	var printer nsqtool.Printer
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Print the messages of topics, like nsq_tail",
		Long: `Print the messages of topics, one on each line, like nsq_tail.

Without --channel, it prints copies and removes nothing: the new messages, and the
backlog of a topic that has no channel. It creates no topic or channel. If it is
slower than the consumers, it misses the messages that they have finished, and
says so. nsqd cannot send such copies, so it needs --channel.

With --channel, it is a consumer of that channel, and finishes each message after
it has printed it.`,
		Example: `  pestle tail --topic orders
  pestle tail --topic orders --channel billing -n 10 --json
  pestle tail -topic orders -lookupd-http-address 127.0.0.1:4161`,
	}
	flags := cmd.Flags()
	f.define(flags)
	flags.StringVar(&f.consumer.Channel, "channel", "", "`name` of the channel to consume (default: consume nothing)")
	flags.BoolVar(&printer.PrintTopic, "print-topic", false, "start each line with the topic's name")
	flags.BoolVar(&printer.JSON, "json", false, "print each message as JSON, with its ID, timestamp, attempts, key and headers")
	return f.command(cmd, "tcp", func(cmd *cobra.Command) error {
		watch := f.consumer.Channel == ""
		if watch {
			f.consumer.Channel = state.TailPrefix + "watch#ephemeral" // a grant for such channels covers the watch
		}
		if err := f.prepare(cmd); err != nil {
			return err
		}
		f.consumer.Watch = watch
		printer.Out = cmd.OutOrStdout()
		_, err := f.consumer.Run(cmd.Context(), &printer)
		return toolError(err)
	})
}
