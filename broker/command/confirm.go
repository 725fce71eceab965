package command

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"pestle/broker/internal/retention"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// A command that would discard messages as a side effect asks first, if a person runs it. In a
// script, it needs --yes.

// isTerminal reports whether a command's input is a terminal. Tests replace it.
var isTerminal = func(in io.Reader) bool {
	file, ok := in.(io.Writer)
	return ok && cli.IsTerminal(file)
}

func defineYes(cmd *cobra.Command) {
	cmd.Flags().Bool("yes", false, "discard messages without asking; without a terminal, the command otherwise refuses to")
}

// needsConsent reports whether the command must not discard messages unless the user confirms that.
func needsConsent(cmd *cobra.Command) bool {
	yes, err := cmd.Flags().GetBool("yes")
	return err == nil && !yes
}

// confirm states a consequence, and returns an error unless the user accepts it.
func confirm(cmd *cobra.Command, consequence string) error {
	if !isTerminal(cmd.InOrStdin()) {
		return &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("nothing was changed. %s; to accept that, add --yes", consequence)}
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s. Continue? [y/N] ", consequence)
	answered := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(cmd.InOrStdin()).ReadString('\n') // the end of the input is a no
		answered <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-answered:
		if answer == "y" || answer == "yes" {
			return nil
		}
	case <-cmd.Context().Done():
	}
	return &cli.ExitError{Code: cli.ExitViolation, Err: errors.New("not confirmed; nothing was changed")}
}

// confirmSkip asks before a seek, or the creation of a channel, skips unfinished messages.
func (n *clusterNode) confirmSkip(cmd *cobra.Command, query url.Values) error {
	if !needsConsent(cmd) || !query.Has("to") && !query.Has("start") {
		return nil
	}
	var preview brokerapi.Seek
	_, err := n.decode(cmd.Context(), brokerapi.Request{Method: http.MethodGet, Path: "/channel/seek", Query: query}, &preview)
	if err != nil || preview.Skipped == 0 {
		return err
	}
	return confirm(cmd, "This discards "+format.Counted(preview.Skipped, "unfinished message")+" before the position")
}

// confirmEndOfRetention asks before a topic gets limits that retain nothing.
func (n *clusterNode) confirmEndOfRetention(cmd *cobra.Command, query url.Values, next settingValues) error {
	if !needsConsent(cmd) || next.retains() {
		return nil
	}
	var current brokerapi.Retention
	if _, err := n.decode(cmd.Context(), brokerapi.Request{Method: http.MethodGet, Path: retentionPath, Query: query}, &current); err != nil {
		return err
	}
	return confirmDiscard(cmd, current.Retained)
}

// retains reports whether retention limits keep finished messages. It is true for limits that
// the broker will refuse, because those discard nothing.
func (values settingValues) retains() bool {
	body, _ := json.Marshal(values) // the values are valid JSON
	limits, err := retention.Parse(body)
	return len(values) > 0 && (err != nil || limits.Retains())
}

// confirmApply asks before a request for /topic/apply discards retained messages.
func (n *clusterNode) confirmApply(cmd *cobra.Command, r brokerapi.Request) error {
	if !needsConsent(cmd) {
		return nil
	}
	r.Query = maps.Clone(r.Query)
	r.Query.Set("dry_run", "true")
	var result struct{ Changes []appliedChange }
	if _, err := n.decode(cmd.Context(), r, &result); err != nil {
		return err
	}
	return confirmChanges(cmd, result.Changes)
}

// confirmChanges asks before the changes of a dry run are made, if they discard retained messages.
func confirmChanges(cmd *cobra.Command, changes []appliedChange) error {
	if !needsConsent(cmd) {
		return nil
	}
	var discarded int64
	for _, x := range changes {
		discarded += x.Discarded
	}
	return confirmDiscard(cmd, discarded)
}

func confirmDiscard(cmd *cobra.Command, retained int64) error {
	if retained == 0 {
		return nil
	}
	return confirm(cmd, "This discards "+format.Counted(retained, "retained message")+", which can then not be replayed")
}

// showWarnings prints the warnings in a JSON response.
func showWarnings(cmd *cobra.Command, body []byte) {
	var response struct{ Warnings []string }
	_ = json.Unmarshal(body, &response) // a response that is not JSON has none
	for i, text := range response.Warnings {
		response.Warnings[i] = format.Printable(text)
	}
	warn(cmd, response.Warnings)
}
