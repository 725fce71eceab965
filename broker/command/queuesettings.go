package command

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pestle/broker/internal/policy"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/form"
)

// queueSetting describes a setting of a topic or channel: a JSON object that the broker
// checks and stores. Each of its keys is a flag of a command, and a key of a topics file.
type queueSetting struct {
	name, path string
	keys       []settingKey
	// needs maps a key to another one without which it has no meaning.
	needs map[string]string
}

type settingKey struct {
	name  string
	kind  settingValueKind
	about string // the flag's help
}

// settingValueKind is the JSON type of a key.
type settingValueKind uint8

const (
	settingText settingValueKind = iota
	settingNumber
	settingSize // a number of bytes, which may be written with a unit
	settingBool
)

const (
	retentionPath  = "/topic/retention"
	keepUnfinished = "keep_unfinished"
)

var retentionSetting = queueSetting{name: "retention", path: retentionPath, keys: []settingKey{
	{"max_age", settingText, "keep finished messages for this `duration`, such as 24h or 7d"},
	{"max_bytes", settingSize, "keep finished messages while they are among the newest that fit in this `size`, such as 10GiB"},
	{keepUnfinished, settingBool, "if false, --max-age and --max-bytes also discard unfinished messages"},
	{"ttl", settingText, "`duration` after which an unfinished message expires"},
	{"max_length", settingNumber, "most unfinished `messages` that a channel may have"},
	{"when_full", settingText, "`action` at --max-length: refuse (the default) or drop_oldest"},
}, needs: map[string]string{"when_full": "max_length"}}

var deduplicationSetting = queueSetting{name: "deduplication", path: "/topic/deduplication", keys: []settingKey{
	{"window", settingText, "`duration` for which a key is remembered, such as 10m"},
	{"max_keys", settingNumber, "most `keys` that the topic remembers, divided equally among its partitions (default 1000000)"},
}}

var policySetting = func() queueSetting {
	s := queueSetting{name: policy.Name, path: "/channel/policy", needs: map[string]string{}}
	kinds := map[policy.Type]settingValueKind{policy.Whole: settingNumber, policy.Decimal: settingNumber, policy.Bool: settingBool}
	for _, k := range policy.Keys() {
		about := k.Help
		if k.Default != "" {
			about += " (default " + strings.Trim(k.Default, `"`) + ")"
		}
		s.keys, s.needs[k.Name] = append(s.keys, settingKey{k.Name, kinds[k.Type], about}), k.Needs
	}
	return s
}()

// withoutNSQRetries returns the values without those that a policy gets if it only asks for
// order, provided that they include all of those. They leave retries as they are in NSQ, and
// would defeat a limit on attempts that is added later.
func (values settingValues) withoutNSQRetries() settingValues {
	rest := maps.Clone(values)
	for _, k := range policy.Keys() {
		if k.OrderOnly == "" {
			continue
		}
		if string(values[k.Name]) != k.OrderOnly {
			return values
		}
		delete(rest, k.Name)
	}
	return rest
}

func (k settingKey) flag() string { return strings.ReplaceAll(k.name, "_", "-") }

// encode converts a value as the user wrote it to JSON. Text that is not of the key's type
// stays a string, so that the broker reports which values the key accepts.
func (k settingKey) encode(text string) json.RawMessage {
	if k.kind == settingSize {
		read, _ := form.Reader(form.Sizes)
		if size, ok := read(text); ok && size.Lo == size.Hi {
			text = strconv.FormatInt(size.Lo, 10)
		}
	}
	var value any
	if k.kind != settingText && json.Unmarshal([]byte(text), &value) == nil && value != nil {
		return json.RawMessage(text)
	}
	encoded, _ := json.Marshal(text) // a string can always be encoded
	return encoded
}

// settingValues holds the values of a setting by key. It is nil if the setting is not set.
type settingValues map[string]json.RawMessage

// describe formats the values as key=value pairs.
func (s queueSetting) describe(values settingValues) (pairs []string) {
	for _, k := range s.keys {
		if value := values[k.name]; value != nil {
			pairs = append(pairs, k.name+"="+strings.Trim(string(value), `"`))
		}
	}
	return pairs
}

// request sends a request for the setting, and returns its values and the whole response.
func (s queueSetting) request(cmd *cobra.Command, node *clusterNode, r brokerapi.Request) (settingValues, []byte, error) {
	if s.path == retentionPath && r.Method != http.MethodGet {
		var next settingValues
		_ = json.Unmarshal(r.Body, &next) // a removal has no body
		if err := node.confirmEndOfRetention(cmd, r.Query, next); err != nil {
			return nil, nil, err
		}
	}
	var shown struct{ Retention, Policy, Deduplication settingValues }
	body, err := node.decode(cmd.Context(), r, &shown)
	showWarnings(cmd, body)
	if shown.Policy != nil {
		return shown.Policy, body, err
	}
	if shown.Deduplication != nil {
		return shown.Deduplication, body, err
	}
	return shown.Retention, body, err
}

// command completes a command that shows, changes or removes the setting.
func (s queueSetting) command(node *clusterNode, cmd *cobra.Command) *cobra.Command {
	var remove, reset bool
	cmd.Flags().BoolVar(&remove, "remove", false, "remove the "+s.name)
	cmd.Flags().BoolVar(&reset, "reset", false, "start from the defaults instead of the current values")
	cmd.MarkFlagsMutuallyExclusive("remove", "reset")
	if s.path == retentionPath {
		defineYes(cmd)
	}
	for _, k := range s.keys {
		if k.kind == settingBool {
			cmd.Flags().Bool(k.flag(), k.name == keepUnfinished, k.about)
		} else {
			cmd.Flags().String(k.flag(), "", k.about)
		}
		cmd.MarkFlagsMutuallyExclusive("remove", k.flag())
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := brokerapi.Request{Method: http.MethodGet, Path: s.path, Query: queueNames(args...)}
		if remove {
			r.Method = http.MethodDelete
		}
		values, body, err := s.request(cmd, node, r)
		if reset {
			values = nil
		}
		if values, changed := s.withFlags(cmd, values); err == nil && (changed || reset) {
			r.Method = http.MethodPost
			if r.Body, err = json.Marshal(values); err != nil {
				return cli.Failure(err)
			}
		}
		if r.Method == http.MethodPost {
			values, body, err = s.request(cmd, node, r)
		}
		if err != nil {
			return err
		}
		return node.show(cmd, body, func(out io.Writer) {
			if values == nil {
				fmt.Fprintf(out, "%s has no %s\n", strings.Join(args, "/"), s.name)
				return
			}
			fmt.Fprintf(out, "%s of %s:\n  %s\n", s.name, strings.Join(args, "/"), strings.Join(s.describe(values), "\n  "))
		})
	}
	return cmd
}

// withFlags returns the current values with those of the given flags in their place, and
// whether any flag was given. It leaves out the current values that are empty or have lost
// their meaning, so that the broker chooses them again.
func (s queueSetting) withFlags(cmd *cobra.Command, current settingValues) (values settingValues, changed bool) {
	values = settingValues{}
	if limit := cmd.Flags().Lookup("max-attempts"); limit != nil && limit.Changed && limit.Value.String() != "0" {
		current = current.withoutNSQRetries()
	}
	for _, k := range s.keys {
		if f := cmd.Flags().Lookup(k.flag()); f.Changed {
			values[k.name], changed = k.encode(f.Value.String()), true
		} else if old := current[k.name]; old != nil && string(old) != `""` && string(values[s.needs[k.name]]) != "0" {
			values[k.name] = old
		}
	}
	if s.path == retentionPath && !cmd.Flags().Changed("keep-unfinished") {
		without := maps.Clone(values)
		delete(without, keepUnfinished)
		if !without.retains() {
			return without, changed
		}
	}
	return values, changed
}
