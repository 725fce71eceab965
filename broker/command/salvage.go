package command

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/core"
	"pestle/broker/internal/client"
	"pestle/broker/nsq"
	"pestle/broker/server/datadir"
	"pestle/broker/state"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

const (
	// salvageBatch is the approximate size, in bytes, of each batch of salvaged messages that
	// is published.
	salvageBatch = 256 << 10
	// salvageTimeout limits each request to the broker that receives the messages.
	salvageTimeout = time.Minute
	// maxDamagedLines is the number of damaged messages that are listed one by one.
	maxDamagedLines = 20
)

// salvageReport is the result that `pestle broker salvage --json` prints.
type salvageReport struct {
	Damage    []string        `json:"damage"` // one description for each damaged part of the journal
	Topics    []salvagedTopic `json:"topics"`
	Published bool            `json:"published"` // whether the recovered messages were published with --to

	UnknownTopic int      `json:"unknown_topic"` // intact messages whose topic is not known
	Complete     bool     `json:"complete"`      // nothing was left behind
	LeftBehind   []string `json:"left_behind"`   // one description for each reason why Complete is false
}

// salvagedTopic counts the unfinished messages of one topic.
type salvagedTopic struct {
	Name       string   `json:"name"`
	Partitions int      `json:"partitions,omitempty"` // absent for a topic with one partition
	Channels   []string `json:"channels"`
	Messages   int      `json:"messages"`        // messages that the journal has or refers to
	Recovered  int      `json:"recovered"`       // those whose body could be read and, with --to, was published
	Error      string   `json:"error,omitempty"` // why publishing stopped
}

// salvageRun is one run of `pestle broker salvage`.
type salvageRun struct {
	to, unknownTopic string
	json             bool
	connection       clientFlags

	api         brokerapi.Client
	ctx         context.Context
	source      *datadir.Salvage
	out         io.Writer // for lines of text
	shown       *cli.Progress
	progress    func(done, total int64)
	done, total int64 // messages of all topics
	damaged     int   // messages whose body could not be read
}

func salvageCommand() *cobra.Command {
	var r salvageRun
	cmd := &cobra.Command{
		Use:   "salvage DIRECTORY",
		Short: "Recover the intact messages from a damaged data directory",
		Long: `Read the journal of a broker that refuses to start, and report the intact messages
that at least one channel has not finished. With --to, create the topics and
channels on a running broker and publish those messages to it. The directory is
not modified, and may be read-only.

Damaged messages are lost. Recovered messages get new IDs, and go to the channels
that had not finished them. If the damage hides which those are, they go to all.

For a node of a cluster that still works, replace the node instead: the others have
all the data. If the journal is intact, pestle broker backup --data-path keeps more.

Exit codes: 0 every unfinished message was read (and published, with --to);
2 something was or may have been left behind, or the directory cannot be read;
64 usage error.`,
		Example: `  pestle broker salvage /var/lib/pestle
  mv /var/lib/pestle /var/lib/pestle.damaged && mkdir /var/lib/pestle
  pestle broker --data-path /var/lib/pestle &
  pestle broker salvage /var/lib/pestle.damaged --to 127.0.0.1:4151 --unknown-topic salvaged`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return r.run(cmd, args[0]) },
	}
	cmd.Flags().StringVar(&r.to, "to", "", "HTTP address (`host:port`) of the broker to publish the messages to")
	r.connection.define(cmd.Flags())
	cmd.Flags().StringVar(&r.unknownTopic, "unknown-topic", "", "`topic` for intact messages whose original topic is unknown because of the damage")
	cmd.Flags().BoolVar(&r.json, "json", false, "print the damage and the message counts as one JSON object")
	return cmd
}

func (r *salvageRun) run(cmd *cobra.Command, path string) error {
	if r.unknownTopic != "" && !nsq.ValidName(r.unknownTopic) {
		return fmt.Errorf("--unknown-topic %q is not a valid topic name", r.unknownTopic)
	}
	if strings.Contains(r.to, "://") {
		return fmt.Errorf("--to %q is a URL; it must be host:port", r.to)
	}
	api, err := r.connection.api(r.to, salvageTimeout)
	if err != nil {
		return err
	}
	r.api = api
	r.ctx, r.out, r.shown = cmd.Context(), cmd.OutOrStdout(), cli.NewProgress(cmd.ErrOrStderr())
	if r.json {
		r.out = cmd.ErrOrStderr()
	}
	defer r.shown.Done()
	dir, err := datadir.OpenReadOnly(path)
	if err == nil {
		progress := r.shown.Counting("reading the journal", "files")
		r.source, err = datadir.OpenSalvage(dir, func(done, total int64) error {
			progress(done, total)
			return context.Cause(r.ctx)
		})
	}
	if err != nil {
		return cli.Failure(fmt.Errorf("cannot salvage %s: %w", path, err))
	}
	defer func() { _ = r.source.Close() }() // the directory was only read
	report := r.recover()
	if r.json {
		if err := json.NewEncoder(cmd.OutOrStdout()).Encode(report); err != nil {
			return cli.Failure(err)
		}
	}
	if !report.Complete {
		return cli.Failure(fmt.Errorf("the salvage is incomplete, so keep %s: %s", path, strings.Join(report.LeftBehind, "; ")))
	}
	return nil
}

// line prints a line of text.
func (r *salvageRun) line(format string, args ...any) {
	r.shown.Done()
	fmt.Fprintf(r.out, format+"\n", args...)
}

// recover reads, and publishes if requested, the messages of all topics.
func (r *salvageRun) recover() salvageReport {
	s := r.source
	report := salvageReport{
		Damage: append([]string{}, s.Damages...), Topics: []salvagedTopic{}, Published: r.to != "", UnknownTopic: len(s.Unknown), LeftBehind: []string{},
	}
	for _, damage := range s.Damages {
		r.line("%s", damage)
	}
	if len(s.Damages) == 0 {
		r.line("no damage was found, so pestle broker backup --data-path can also keep the message IDs, retained history and idempotency keys")
	}
	topics := s.Topics
	if r.unknownTopic != "" && len(s.Unknown) > 0 {
		topics = append(slices.Clip(topics), core.SalvagedTopic{Name: r.unknownTopic, Messages: s.Unknown})
	}
	for _, t := range topics {
		r.total += int64(len(t.Messages))
	}
	r.progress = r.shown.Counting("recovering", "messages")
	missing, failed := int64(0), 0
	var failure error
	topics, firstLate := r.inRecoveryOrder(topics)
	var lacking int64
	var why error
	setPolicies := func(of []salvagedTopic) {
		if n, err := r.recoverPolicies(of); n > 0 {
			lacking, why = lacking+n, err
		}
	}
	for i, t := range topics {
		topic := salvagedTopic{Name: t.Name, Partitions: t.Partitions, Channels: append([]string{}, t.Channels...), Messages: len(t.Messages) + int(t.Missing)}
		err := failure
		if failure == nil || brokerapi.StatusOf(failure) != 0 { // a refusal may concern only one topic
			topic.Recovered, err = r.recoverTopic(t)
		}
		outcome := "can be read"
		if r.to != "" {
			outcome = "were published"
		}
		if err != nil {
			failure, failed, topic.Error = err, failed+1, err.Error()
			outcome += "; then: " + topic.Error
		}
		r.line("topic %s, channels %v: %d of %d messages %s", t.Name, t.Channels, topic.Recovered, topic.Messages, outcome)
		report.Topics, missing = append(report.Topics, topic), missing+t.Missing
		if i+1 == firstLate {
			setPolicies(report.Topics)
		}
	}
	setPolicies(report.Topics[firstLate:])
	leftBehind := func(is bool, format string, args ...any) {
		if is {
			report.LeftBehind = append(report.LeftBehind, fmt.Sprintf(format, args...))
		}
	}
	leftBehind(lacking > 0, "the policies of %s could not be set (%v)", format.Counted(lacking, "channel"), why)
	lost := missing + int64(r.damaged)
	leftBehind(failed > 0, "%s could not be recovered in full (%v)", format.Counted(int64(failed), "topic"), failure)
	leftBehind(lost > 0, "the topics lack %s", format.Counted(lost, "unfinished message"))
	leftBehind(len(s.Unknown) > 0 && r.unknownTopic == "", "the topic of %s is unknown (recover them with --unknown-topic)", format.Counted(int64(len(s.Unknown)), "intact message"))
	leftBehind(s.Uncertain, "the damaged parts may have held messages that cannot be counted")
	report.Complete = len(report.LeftBehind) == 0
	return report
}

// inRecoveryOrder moves the dead-letter topics that have one partition to the end, and returns
// the index of the first one. They are left for the policies to create, which puts them in the
// Raft group of their source, where a redrive looks for dead letters.
func (r *salvageRun) inRecoveryOrder(topics []core.SalvagedTopic) (ordered []core.SalvagedTopic, firstLate int) {
	receivesDead := map[string]bool{}
	for _, p := range r.source.Policies {
		var target struct {
			Name string `json:"dead_letter_topic"`
		}
		if json.Unmarshal(p.JSON, &target) == nil {
			receivesDead[target.Name] = true
		}
	}
	var late []core.SalvagedTopic
	for _, t := range topics {
		if receivesDead[t.Name] && t.Partitions <= 1 {
			late = append(late, t)
		} else {
			ordered = append(ordered, t)
		}
	}
	return append(ordered, late...), len(ordered)
}

// recoverPolicies sets the policies of the channels that were recovered, and returns how many
// could not be set and the last error.
func (r *salvageRun) recoverPolicies(topics []salvagedTopic) (failed int64, last error) {
	recovered := map[[2]string]bool{}
	for _, t := range topics {
		for _, channel := range t.Channels {
			recovered[[2]string{t.Name, channel}] = t.Error == ""
		}
	}
	for _, p := range r.source.Policies {
		if !recovered[[2]string{p.Topic, p.Channel}] {
			continue
		}
		r.line("topic %s, channel %s: policy %s", p.Topic, p.Channel, p.JSON)
		if err := r.post("/channel/policy", url.Values{"topic": {p.Topic}, "channel": {p.Channel}}, p.JSON); err != nil {
			failed, last = failed+1, err
		}
	}
	return failed, last
}

// recoverTopic returns how many of a topic's messages are still readable. With --to, it
// publishes them and counts only those that were acknowledged.
func (r *salvageRun) recoverTopic(t core.SalvagedTopic) (recovered int, err error) {
	if err := r.createTopic(&t); err != nil {
		return 0, err
	}
	batch, count := make([]byte, 4), 0 // the first 4 bytes are for the count
	var shared url.Values              // the parameters of all messages in the batch
	flush := func() error {
		if count == 0 {
			return nil
		}
		binary.BigEndian.PutUint32(batch, uint32(count))
		err := r.publishToChannels(shared, batch)
		if err == nil {
			recovered += count
		}
		batch, count = make([]byte, 4), 0
		return err
	}
	for _, m := range t.Messages {
		r.done++
		r.progress(r.done, r.total)
		content, err := r.source.Content(m)
		if err != nil {
			if r.damaged++; r.damaged <= maxDamagedLines {
				r.line("%v", err)
			}
			continue
		}
		body, query := content.Body, publishQuery(t, m, content)
		overhead := 0
		if content.Key != nil || len(content.Headers) > 0 {
			overhead = count * (int(m.Size) - len(body)) // the broker stores the key and headers with each message
		}
		if !maps.EqualFunc(query, shared, slices.Equal) || len(batch)+len(body)+overhead > salvageBatch {
			if err := flush(); err != nil {
				return recovered, err
			}
		}
		batch, count, shared = append(binary.BigEndian.AppendUint32(batch, uint32(len(body))), body...), count+1, query
	}
	if err = flush(); err == nil && t.Retention != nil { // last, because max_length could refuse messages
		r.line("topic %s: retention %s", t.Name, t.Retention)
		err = r.post("/topic/retention", url.Values{"topic": {t.Name}}, t.Retention)
	}
	return recovered, err
}

// publishToChannels publishes a batch to each channel in the query, or to the whole topic if there
// is none. It also uses the whole topic if the broker cannot publish the batch to one channel.
func (r *salvageRun) publishToChannels(query url.Values, batch []byte) error {
	one := maps.Clone(query)
	if one.Has("channel") && one.Get("defer") == "0" {
		one.Del("defer")
	}
	for i, channel := range query["channel"] {
		one.Set("channel", channel)
		err := r.publish(one, batch)
		if code := brokerapi.CodeOf(err); i == 0 && (code == "NOT_FOUND" || code == "FEATURE_LEVEL_TOO_LOW" || code == "INVALID_DEFER") {
			r.line("topic %s: %s for only the channels %v went to all channels, because %v", query.Get("topic"),
				format.Counted(int64(binary.BigEndian.Uint32(batch)), "message"), query["channel"], err)
			break
		}
		if err != nil || i == len(query["channel"])-1 {
			return err
		}
	}
	one.Del("channel")
	return r.publish(one, batch)
}

// publish publishes a batch of messages. It prefers the parameter "defer", which every release
// knows, and uses "delay" for a delay that exceeds the broker's --max-req-timeout. A dead letter
// that has more headers than a publish may have loses those that describe its origin.
func (r *salvageRun) publish(query url.Values, batch []byte) error {
	path := "/mpub"
	if query.Has("channel") {
		path = "/channel/publish"
	}
	err := r.post(path, query, batch)
	if err == nil {
		return nil
	}
	retry := maps.Clone(query)
	retry["header"] = slices.DeleteFunc(slices.Clone(query["header"]), func(h string) bool { return strings.HasPrefix(h, "dead-letter-") })
	switch {
	case brokerapi.CodeOf(err) == "INVALID_DEFER" && query.Has("defer"):
		retry["header"], retry["delay"] = query["header"], []string{query.Get("defer") + "ms"}
		retry.Del("defer")
	case brokerapi.CodeOf(err) == "INVALID_HEADER" && len(retry["header"]) < len(query["header"]):
		r.line("topic %s: a dead letter exceeds the limits on headers, so it is published without its dead-letter headers", query.Get("topic"))
	default:
		return err
	}
	return r.publish(retry, batch)
}

// publishQuery returns the parameters of the POST /mpub that publishes a salvaged message
// with its remaining delay, partition, key and headers, and the channels if not all need it.
func publishQuery(t core.SalvagedTopic, m core.SalvagedMessage, content state.Content) url.Values {
	ms := (time.Duration(m.Delay) + time.Millisecond - 1).Milliseconds() // rounded up, so that no message is early
	query := url.Values{"topic": {t.Name}, "binary": {"true"}, "defer": {fmt.Sprint(ms)}}
	if m.Only != "" {
		query["channel"] = strings.Fields(m.Only)
	}
	if t.Partitions > 1 {
		query.Set("partition", fmt.Sprint(m.Partition))
	}
	if content.Key != nil {
		query.Set("key", string(content.Key))
	}
	for _, h := range content.Headers {
		query.Add("header", string(h.Name)+":"+string(h.Value))
	}
	return query
}

// createTopic creates a topic and its channels, and pauses those that were paused. If the
// topic exists with another number of partitions, it clears t.Partitions.
func (r *salvageRun) createTopic(t *core.SalvagedTopic) error {
	query := url.Values{"topic": {t.Name}}
	if t.Partitions > 1 {
		query.Set("partitions", fmt.Sprint(t.Partitions))
	}
	err := r.post("/topic/create", query, nil)
	if brokerapi.CodeOf(err) == client.CodePartitionMismatch {
		r.line("topic %s had %d partitions, but exists at %s with another count; its messages are spread by their keys", t.Name, t.Partitions, r.to)
		t.Partitions, err = 0, nil
	}
	for _, channel := range t.Channels {
		query := url.Values{"topic": {t.Name}, "channel": {channel}}
		if err == nil {
			err = r.post("/channel/create", query, nil)
		}
		if err == nil && slices.Contains(t.PausedChannels, channel) {
			err = r.post("/channel/pause", query, nil)
		}
	}
	if err == nil && t.Paused {
		err = r.post("/topic/pause", url.Values{"topic": {t.Name}}, nil)
	}
	return err
}

// post sends a request to the broker that --to names, if there is one.
func (r *salvageRun) post(path string, query url.Values, body []byte) error {
	if r.to == "" {
		return context.Cause(r.ctx)
	}
	err := r.api.Post(r.ctx, path, query, body)
	if refused, ok := errors.AsType[*brokerapi.Error](err); ok {
		return fmt.Errorf("%s refused: POST %s: %w", r.to, path, refused)
	}
	return err
}
