package command

import "github.com/spf13/cobra"

func topicCommand() *cobra.Command {
	var node clusterNode
	create := queueAction(&node, "topic", "create", "created", "Create a topic, unless it exists")
	create.Flags().Int("partitions", 1, "`number` of partitions; pestle topic grow raises it later")
	create.Example += "\n  pestle topic create orders --partitions 4"
	return queueCommand(&cobra.Command{
		Use:   "topic",
		Short: "List, create and configure the topics of a broker",
		Long:  "List, create and configure the topics of a running broker or cluster.",
		Example: `  pestle topic create orders --partitions 4
  pestle topic retention orders --max-age 24h  # keep finished messages for replay
  pestle topic list --http 127.0.0.1:4151
  pestle topic apply topics.yaml --dry-run     # show what a file would change`,
	}, &node,
		topicListCommand(&node), create, topicGrowCommand(&node), topicRetentionCommand(&node), topicDeduplicationCommand(&node), topicApplyCommand(&node),
		queueAction(&node, "topic", "pause", "paused", "Hold back a topic's new messages from its channels"),
		queueAction(&node, "topic", "unpause", "resumed", "Pass a topic's messages to its channels again"),
		queueAction(&node, "topic", "empty", "emptied", "Discard the retained messages, and those that no channel has received"),
		queueAction(&node, "topic", "delete", "deleted", "Delete a topic with all its channels and messages"),
	)
}

func topicDeduplicationCommand(node *clusterNode) *cobra.Command {
	return deduplicationSetting.command(node, &cobra.Command{
		Use:   "deduplication TOPIC",
		Short: "Show or change how long a topic remembers idempotency keys",
		Long: `Show a topic's deduplication window, or change the values that the flags name.

Within the window, a publish with a known idempotency key stores nothing. Only
the topic's own publishes can shorten the window, by exceeding --max-keys.
Without a window, a key lasts at least 30 s, and the topics of a data group share
32,768 older ones.`,
		Example: `  pestle topic deduplication orders
  pestle topic deduplication orders --window 10m
  pestle topic deduplication orders --window 24h --max-keys 500000
  pestle topic deduplication orders --remove`,
		Args: cobra.ExactArgs(1),
	})
}

func topicRetentionCommand(node *clusterNode) *cobra.Command {
	return retentionSetting.command(node, &cobra.Command{
		Use:   "retention TOPIC",
		Short: "Show or change how long a topic keeps its messages, and how many",
		Long: `Show a topic's retention limits, or change those that the flags name. A limit of
0 is no limit. Each limit applies to each partition separately.

Without limits, a message is kept until every channel has finished it. With
--max-age or --max-bytes, finished messages are kept for replay too. Those two
limits discard unfinished messages only with --keep-unfinished=false.`,
		Example: `  pestle topic retention orders
  pestle topic retention orders --max-age 7d --max-bytes 10GiB
  pestle topic retention quotes --ttl 30s
  pestle topic retention jobs --max-length 100000 --when-full refuse
  pestle topic retention orders --remove`,
		Args: cobra.ExactArgs(1),
	})
}
