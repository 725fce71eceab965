package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/core"
	"pestle/broker/server/datadir"
	"pestle/internal/direct"
)

// salvageBatch is the approximate size, in bytes, of each batch of salvaged messages that
// is published.
const salvageBatch = 256 << 10

// salvageReport is the result that `pestle broker salvage --json` prints.
type salvageReport struct {
	Damage    []string        `json:"damage"` // one description for each damaged part of the journal
	Topics    []salvagedTopic `json:"topics"`
	Published bool            `json:"published"` // whether the recovered messages were published with --to
}

// salvagedTopic counts the unfinished messages of one topic.
type salvagedTopic struct {
	Name      string   `json:"name"`
	Channels  []string `json:"channels"`
	Messages  int      `json:"messages"`  // messages found in the journal
	Recovered int      `json:"recovered"` // those whose body could be read
}

func salvageCommand() *cobra.Command {
	var to string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "salvage DIRECTORY",
		Short: "Recover the intact messages from a damaged data directory",
		Long: `Read the journal of a broker that refuses to start, and report the intact messages
that at least one channel has not finished. With --to, create the topics and
channels on a running broker and publish those messages to it. The journal is
not modified.

Messages in the damaged parts of the journal are lost. Finished messages in a
damaged file may be published again. For a node of a cluster, replace the node
instead: the other nodes have all the data.

Exit codes: 0 the intact messages were read (and published, with --to); 2 reading
or publishing failed; 64 usage error.`,
		Example: `  pestle broker salvage /var/lib/pestle
  mv /var/lib/pestle /var/lib/pestle.damaged && mkdir /var/lib/pestle
  pestle broker --data-path /var/lib/pestle &
  pestle broker salvage /var/lib/pestle.damaged --to 127.0.0.1:4151`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := datadir.OpenDir(args[0])
			if err != nil {
				return &exitError{exitHarness, err}
			}
			s, err := datadir.OpenSalvage(dir)
			if err != nil {
				return &exitError{exitHarness, err}
			}
			out := cmd.OutOrStdout()
			if asJSON {
				out = cmd.ErrOrStderr()
			}
			report := salvageReport{Damage: append([]string{}, s.Damages...), Topics: []salvagedTopic{}, Published: to != ""}
			for _, line := range s.Damages {
				fmt.Fprintln(out, line)
			}
			for _, t := range s.Topics {
				topic := salvagedTopic{Name: t.Name, Channels: append([]string{}, t.Channels...), Messages: len(t.Messages)}
				if topic.Recovered, err = salvageTopic(s, t, to, out); err != nil {
					break
				}
				report.Topics = append(report.Topics, topic)
			}
			if err = errors.Join(err, s.Close()); err != nil {
				return &exitError{exitHarness, err}
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(report)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "HTTP address (`host:port`) of the broker to publish the messages to")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the damage and the message counts as one JSON object")
	return cmd
}

// salvageTopic prints and returns how many of a topic's messages are still readable. If the address to
// is set, it also publishes them to that broker.
func salvageTopic(s *datadir.Salvage, t core.SalvagedTopic, to string, out io.Writer) (int, error) {
	query := url.Values{"topic": {t.Name}}
	if to != "" {
		if err := salvagePost(to, "/topic/create", query, nil); err != nil {
			return 0, err
		}
		for _, channel := range t.Channels {
			if err := salvagePost(to, "/channel/create", url.Values{"topic": {t.Name}, "channel": {channel}}, nil); err != nil {
				return 0, err
			}
		}
	}
	left, batch, count, delay := 0, []byte(nil), 0, int64(0)
	flush := func() error {
		if count == 0 {
			return nil
		}
		query.Set("binary", "true")
		query.Set("defer", fmt.Sprint(delay/int64(time.Millisecond)))
		body := append(binary.BigEndian.AppendUint32(nil, uint32(count)), batch...)
		batch, count = nil, 0
		return salvagePost(to, "/mpub", query, body)
	}
	for _, m := range t.Messages {
		body, err := s.Body(m)
		if err != nil {
			fmt.Fprintln(out, err)
			continue
		}
		left++
		if to == "" {
			continue
		}
		if m.Delay != delay || len(batch)+len(body) > salvageBatch {
			if err := flush(); err != nil {
				return 0, err
			}
		}
		delay = m.Delay
		batch = append(binary.BigEndian.AppendUint32(batch, uint32(len(body))), body...)
		count++
	}
	if err := flush(); err != nil {
		return 0, err
	}
	done := "can be read"
	if to != "" {
		done = "were published"
	}
	fmt.Fprintf(out, "topic %s, channels %v: %d of %d messages %s\n", t.Name, t.Channels, left, len(t.Messages), done)
	return left, nil
}

func salvagePost(to, path string, query url.Values, body []byte) error {
	resp, err := direct.Client(0).Post("http://"+to+path+"?"+query.Encode(), "application/octet-stream", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		answer, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10)) // a partial body is enough for the error message
		return fmt.Errorf("POST %s: %s: %s", path, resp.Status, answer)
	}
	return nil
}
