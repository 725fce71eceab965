package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// positionHelp describes the values of --start and --to.
const positionHelp = "earliest, latest, a time (RFC 3339), an age such as -1h, an offset or a message ID"

func channelCommand() *cobra.Command {
	var node clusterNode
	create := queueAction(&node, "channel", "create", "created", "Create a channel, unless it exists")
	create.Flags().String("start", "", "`position` of a new channel: "+positionHelp)
	create.Flags().Int("partition", 0, "`number` of the partition that an offset belongs to")
	defineYes(create)
	create.Example += "\n  pestle channel create orders audit --start earliest"
	return queueCommand(&cobra.Command{
		Use:   "channel",
		Short: "List, create, configure and reposition channels",
		Long:  "List, create, configure and reposition the channels of a running broker or cluster.",
		Example: `  pestle channel list orders
  pestle channel policy orders billing --max-attempts 3  # retries and dead letters
  pestle channel redrive orders billing --rate 50        # retry the dead letters
  pestle channel seek orders billing --to -1h            # replay the last hour`,
	}, &node,
		channelListCommand(&node), create, channelPolicyCommand(&node), channelRedriveCommand(&node), channelSeekCommand(&node),
		queueAction(&node, "channel", "pause", "paused", "Stop delivering a channel's messages"),
		queueAction(&node, "channel", "unpause", "resumed", "Deliver a channel's messages again"),
		queueAction(&node, "channel", "empty", "emptied", "Discard a channel's unfinished messages"),
		queueAction(&node, "channel", "delete", "deleted", "Delete a channel with its unfinished messages"),
	)
}

func channelPolicyCommand(node *clusterNode) *cobra.Command {
	return policySetting.command(node, &cobra.Command{
		Use:   "policy TOPIC CHANNEL",
		Short: "Show or change a channel's retries, dead letters and ordering",
		Long: `Show a channel's policy, or change the values that the flags name. A channel
without a policy behaves as in NSQ. In a new policy, the other values get their
defaults, except that --ordered alone leaves retries as they are in NSQ.`,
		Example: `  pestle channel policy orders billing
  pestle channel policy orders billing --max-attempts 3 --backoff 100ms --dead-letter-topic dead
  pestle channel policy orders ledger --ordered
  pestle channel policy orders billing --remove`,
		Args: cobra.ExactArgs(2),
	})
}

func channelSeekCommand(node *clusterNode) *cobra.Command {
	cmd := queueAction(node, "channel", "seek", "repositioned", "Replay a channel from an earlier position, or skip ahead")
	cmd.Long = `Reposition a channel. It then delivers every stored message from that position
on. A seek backwards keeps the earlier unfinished messages, and a seek forwards
discards them, if you confirm that or give --yes. Finished messages are stored
only if the topic retains them; see pestle topic retention.`
	cmd.Example = `  pestle channel seek orders billing --to earliest
  pestle channel seek orders billing --to 2026-01-31T09:00:00Z
  pestle channel seek orders billing --to 1234 --partition 2`
	cmd.Flags().String("to", "", "`position`: "+positionHelp)
	cmd.Flags().Int("partition", 0, "`number` of the only partition to reposition")
	defineYes(cmd)
	_ = cmd.MarkFlagRequired("to") // the flag was just defined
	return cmd
}

// redriveStatus is the response of /channel/redrive.
type redriveStatus struct {
	Redrive *struct {
		State, From    string
		Moved, Skipped int64
		Rate           int64
		Unsearched     int64
		Chosen         int64
	}
}

func (s redriveStatus) String() string {
	r := s.Redrive
	if r == nil {
		return "the channel has no redrive"
	}
	text := fmt.Sprintf("redrive from %s is %s: %s moved at up to %d per second", format.Printable(r.From), r.State, format.Counted(r.Moved, "message"), r.Rate)
	if r.Skipped > 0 {
		text += fmt.Sprintf(", %d skipped", r.Skipped)
	}
	if r.Unsearched > 0 {
		text += fmt.Sprintf("; it cannot reach %s in other Raft groups, so check what is left with pestle message peek --state dead", format.Counted(r.Unsearched, "message"))
	}
	return text
}

// checkNothingLeft returns an error unless it is certain that a finished redrive has missed none of
// the channel's dead letters. Its unsearched messages may all belong to other channels.
func (s redriveStatus) checkNothingLeft(ctx context.Context, node *clusterNode, topic, channel string) error {
	r := s.Redrive
	if r == nil || r.Unsearched == 0 {
		return nil
	}
	movedAllChosen := r.Chosen > 0 && r.Moved >= r.Chosen
	if movedAllChosen || hasNoDeadLetters(ctx, node, topic, channel, r.From) {
		return nil
	}
	return &cli.ExitError{Code: cli.ExitInconclusive, Err: fmt.Errorf("dead letters of %s/%s may be left in Raft groups in which the topic has no partition; "+
		"add partitions to the topic, or consume them from %s", topic, channel, format.Printable(r.From))}
}

// hasNoDeadLetters reports whether a peek shows that the topic from has no dead letter of a channel.
// A peek searches only the dead-letter topic of the channel's policy.
func hasNoDeadLetters(ctx context.Context, node *clusterNode, topic, channel, from string) bool {
	r := brokerapi.Request{Method: http.MethodGet, Path: "/channel/policy", Query: queueNames(topic, channel)}
	var shown struct {
		Policy struct {
			DeadLetterTopic string `json:"dead_letter_topic"`
		}
	}
	if _, err := node.decode(ctx, r, &shown); err != nil || shown.Policy.DeadLetterTopic != from {
		return false
	}
	r.Path = "/channel/peek"
	r.Query.Set("state", "dead")
	r.Query.Set("limit", "1")
	var page brokerapi.Peek
	_, err := node.decode(ctx, r, &page)
	return err == nil && len(page.Messages) == 0 && page.Next == ""
}

func channelRedriveCommand(node *clusterNode) *cobra.Command {
	var status, cancel, wait bool
	var ids []string
	cmd := &cobra.Command{
		Use:   "redrive TOPIC CHANNEL",
		Short: "Return a channel's dead letters to it at a chosen rate",
		Long: `Move a channel's dead letters back to that channel. Other channels of the topic
do not receive them again. The broker continues in the background, also after a
failover.`,
		Example: `  pestle channel redrive orders billing --rate 50 --wait
  pestle channel redrive orders billing --id 0000200000000007 --id 0000200000000009
  pestle channel redrive orders billing --status
  pestle channel redrive orders billing --cancel`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			get := brokerapi.Request{Method: http.MethodGet, Path: "/channel/redrive", Query: queueNames(args...)}
			r := get
			if cancel {
				r.Method = http.MethodDelete
			} else if cmd.Flags().Changed("id") {
				r.Method, r.Body = http.MethodPost, chosenRedrive(cmd, ids)
			} else if !status {
				r.Method, r.Query = http.MethodPost, addFlags(queueNames(args...), cmd, "rate", "from")
			}
			for ; ; r = get {
				var s redriveStatus
				body, err := node.decode(cmd.Context(), r, &s)
				if err != nil {
					return err
				}
				if !wait || s.Redrive == nil || s.Redrive.State != "running" {
					err = node.show(cmd, body, func(out io.Writer) { fmt.Fprintln(out, s) })
					if err != nil || !wait {
						return err
					}
					return s.checkNothingLeft(cmd.Context(), node, args[0], args[1])
				}
				fmt.Fprintln(cmd.ErrOrStderr(), s)
				select {
				case <-time.After(time.Second):
				case <-cmd.Context().Done():
					return cli.Failure(fmt.Errorf("stopped waiting, but the redrive continues; stop it with --cancel: %w", cmd.Context().Err()))
				}
			}
		},
	}
	cmd.Flags().Int("rate", 100, "most `messages` per second")
	cmd.Flags().String("from", "", "`topic` that holds the dead letters (default: that of the channel's policy)")
	cmd.Flags().StringSliceVar(&ids, "id", nil, "return only the dead letter with this `ID`, as pestle message peek --state dead shows it; may be repeated")
	cmd.Flags().BoolVar(&wait, "wait", false, "show progress until the redrive is done")
	cmd.Flags().BoolVar(&status, "status", false, "only show the progress of the latest redrive")
	cmd.Flags().BoolVar(&cancel, "cancel", false, "stop the redrive")
	cmd.MarkFlagsMutuallyExclusive("status", "cancel", "rate")
	cmd.MarkFlagsMutuallyExclusive("status", "cancel", "id")
	return cmd
}

// chosenRedrive returns the body of the request that redrives the dead letters with the given IDs.
func chosenRedrive(cmd *cobra.Command, ids []string) []byte {
	rate, _ := cmd.Flags().GetInt("rate") // the flag exists
	body := map[string]any{"rate": rate, "ids": append([]string{}, ids...)}
	if from := cmd.Flags().Lookup("from"); from.Changed {
		body["from"] = from.Value.String()
	}
	encoded, _ := json.Marshal(body) // cannot fail for strings and numbers
	return encoded
}
