package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/form"
	"pestle/internal/format"
)

// Limits of pestle topic apply.
const (
	maxTopicsFile = 1 << 20 // bytes
	maxListed     = 10_000  // topics in a file, and channels of a topic
	applyTimeout  = 10 * time.Minute
)

// topicsFileKeys returns the keys of a topics file. The broker checks the values of the
// settings.
func topicsFileKeys() form.Table {
	table := form.Table{
		{Path: "topics", Shape: form.List, Hi: maxListed, Required: true},
		{Path: "topics[].name", Shape: form.Name, Required: true},
		{Path: "topics[].partitions", Shape: form.Number, Lo: 1, Hi: 1024},
		{Path: "topics[].retention", Shape: form.Map},
		{Path: "topics[].deduplication", Shape: form.Map},
		{Path: "topics[].channels", Shape: form.List, Hi: maxListed},
		{Path: "topics[].channels[].name", Shape: form.Name, Required: true},
		{Path: "topics[].channels[].policy", Shape: form.Map},
	}
	for _, k := range retentionSetting.keys {
		table = append(table, form.Key{Path: "topics[].retention." + k.name, Shape: form.Literal})
	}
	for _, k := range deduplicationSetting.keys {
		table = append(table, form.Key{Path: "topics[].deduplication." + k.name, Shape: form.Literal})
	}
	for _, k := range policySetting.keys {
		table = append(table, form.Key{Path: "topics[].channels[].policy." + k.name, Shape: form.Literal})
	}
	return table
}

// encodeTopics converts a topics file to the body of POST /topic/apply.
func encodeTopics(file form.Values) ([]byte, error) {
	named := func(owner string, settings ...queueSetting) map[string]any {
		object := map[string]any{"name": file.Text(owner + ".name")}
		for _, s := range settings {
			path := owner + "." + s.name
			if !file.Has(path) {
				continue
			}
			values := settingValues{}
			for _, k := range s.keys {
				if file.Has(path + "." + k.name) {
					values[k.name] = k.encode(file.Text(path + "." + k.name))
				}
			}
			object[s.name] = values
		}
		return object
	}
	var topics []any
	for i := range file.Count("topics") {
		path := "topics." + strconv.Itoa(i)
		topic := named(path, retentionSetting, deduplicationSetting)
		if file.Has(path + ".partitions") {
			topic["partitions"] = file.Number(path + ".partitions")
		}
		var channels []any
		for j := range file.Count(path + ".channels") {
			channels = append(channels, named(path+".channels."+strconv.Itoa(j), policySetting))
		}
		topic["channels"] = channels
		topics = append(topics, topic)
	}
	return json.Marshal(map[string]any{"topics": topics})
}

// locateInFile turns the broker's refusal of a value into a usage error with the value's
// position in the file. It returns other errors unchanged.
func locateInFile(file form.Values, err error) error {
	refused, ok := errors.AsType[*brokerapi.Error](err)
	if !ok || refused.Code != "INVALID_TOPICS" {
		return err
	}
	path, problem, _ := strings.Cut(refused.Detail, ": ")
	if !file.Has(path) {
		return err
	}
	if key, _, _ := strings.Cut(problem, " "); file.Has(path + "." + key) {
		path += "." + key
	}
	return fmt.Errorf("%s: %s; nothing was changed", file.Where[path], problem)
}

// appliedChange is one change in the response of POST /topic/apply.
type appliedChange struct {
	Action, Topic, Channel string
	Old, New               settingValues
	Discarded              int64 `json:"discarded_count"`
}

func (x appliedChange) String() string {
	text := x.Action + " " + strings.TrimSuffix(x.Topic+"/"+x.Channel, "/")
	if n, old := x.New["partitions"], x.Old["partitions"]; old != nil {
		return fmt.Sprintf("%s: partitions=%s (was partitions=%s)", text, n, old)
	} else if n != nil {
		return fmt.Sprintf("%s: partitions=%s", text, n)
	}
	s := retentionSetting
	if x.Channel != "" {
		s = policySetting
	} else if strings.HasSuffix(x.Action, deduplicationSetting.name) {
		s = deduplicationSetting
	}
	before, after := s.describe(x.Old), s.describe(x.New)
	only := func(list, other []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(list), func(pair string) bool { return slices.Contains(other, pair) }), " ")
	}
	if added := only(after, before); added != "" {
		text += ": " + added
	}
	if removed := only(before, after); removed != "" {
		text += " (was " + removed + ")"
	}
	if x.Discarded > 0 {
		text += "; this discards " + format.Counted(x.Discarded, "retained message")
	}
	return text
}

// readTopicsFile reads a file, or standard input if the path is "-". It also returns the name
// that error messages use.
func readTopicsFile(cmd *cobra.Command, path string) (name string, source []byte, err error) {
	if path != "-" {
		source, err = form.ReadBounded(path, maxTopicsFile)
		return path, source, err
	}
	name = "standard input"
	if source, err = io.ReadAll(io.LimitReader(cmd.InOrStdin(), maxTopicsFile+1)); err != nil {
		return name, nil, fmt.Errorf("read %s: %w", name, err)
	} else if len(source) > maxTopicsFile {
		return name, nil, fmt.Errorf("%s has more than %d bytes", name, maxTopicsFile)
	}
	return name, source, nil
}

func topicApplyCommand(node *clusterNode) *cobra.Command {
	var dryRun bool
	clusters := repeatedHTTP{node: node}
	node.http = defaultHTTP
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "Create and configure the topics and channels in a YAML file",
		Long: `Create the topics and channels in a YAML file, raise partition counts, and set
retention, deduplication and policies. The whole file is checked before anything
changes. No topic or channel is ever deleted. If the command is interrupted, run
it again. With - as FILE, it reads standard input.

  topics:
    - name: orders
      partitions: 4
      retention: {max_age: 7d}
      deduplication: {window: 10m}
      channels:
        - name: billing
          policy: {max_attempts: 3, dead_letter_topic: orders.dead}
        - name: audit

The keys of retention, deduplication and policy are the flags of the commands of
those names, with underscores. A key that is left out gets its default.

With --http once for each of several clusters, no cluster is changed unless all
accept the file. The command then reports how their topics and channels differ.`,
		Example: `  pestle topic apply topics.yaml --dry-run
  pestle topic apply topics.yaml --http 127.0.0.1:4151
  pestle topic apply topics.yaml --http a1:4151 --http b1:4151
  pestle topic apply - < topics.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, source, err := readTopicsFile(cmd, args[0])
			if err != nil {
				return err
			}
			file, err := form.Read(name, source, topicsFileKeys(), "topics file")
			if err != nil {
				return err
			}
			r := brokerapi.Request{Method: http.MethodPost, Path: "/topic/apply", Query: addFlags(url.Values{}, cmd, "dry-run", "prune", "reorder")}
			node.timeout = applyTimeout
			if r.Body, err = encodeTopics(file); err != nil {
				return cli.Failure(err)
			}
			if len(clusters.addresses) > 1 {
				return clusters.apply(cmd, file, r, dryRun)
			}
			if !dryRun {
				if err := node.confirmApply(cmd, r); err != nil {
					return locateInFile(file, err)
				}
			}
			var result struct{ Changes []appliedChange }
			body, err := node.decode(cmd.Context(), r, &result)
			if err != nil {
				return locateInFile(file, err)
			}
			showWarnings(cmd, body)
			return node.show(cmd, body, func(out io.Writer) { printApplied(out, result.Changes, dryRun) })
		},
	}
	cmd.Flags().Var(&clusters, "http", "`host:port` of a node's HTTP address; repeat it for each cluster")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would change")
	defineYes(cmd)
	cmd.Flags().Bool("prune", false, "remove the retention, deduplication or policy of a listed topic or channel that has none in the file")
	cmd.Flags().Bool("reorder", false, reorderHelp)
	return cmd
}

func printApplied(out io.Writer, changes []appliedChange, dryRun bool) {
	for _, x := range changes {
		fmt.Fprintln(out, x)
	}
	switch count := format.Counted(int64(len(changes)), "change"); {
	case len(changes) == 0:
		fmt.Fprintln(out, "the cluster already matches the file")
	case dryRun:
		fmt.Fprintf(out, "dry run: %s would be made\n", count)
	default:
		fmt.Fprintf(out, "made %s\n", count)
	}
}
