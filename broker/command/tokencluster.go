package command

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/internal/access"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
)

// This file has what pestle token does with --http.

// accessTimeout covers the two entries of a change, and the wait for the other nodes.
const accessTimeout = 30 * time.Second

// clusterRules is the response of one cluster to a request for /access.
type clusterRules struct {
	HTTP string `json:"http"`
	brokerapi.Access
	Error string `json:"error,omitempty"`

	err error
}

// askClusters sends a request for /access to every cluster, even if one of them fails.
func (f *tokenStore) askClusters(ctx context.Context, r brokerapi.Request) (results []clusterRules) {
	for _, address := range f.clusters {
		results = append(results, f.askCluster(ctx, address, r))
	}
	return results
}

func (f *tokenStore) askCluster(ctx context.Context, address string, r brokerapi.Request) clusterRules {
	r.Path = "/access"
	node, result := clusterNode{http: address, client: f.client, timeout: accessTimeout}, clusterRules{HTTP: address}
	if _, result.err = node.decode(ctx, r, &result.Access); result.err != nil {
		result.Error = result.err.Error()
	}
	return result
}

// failureOf returns the errors of all clusters, with the exit code of the first.
func failureOf(results []clusterRules) error {
	var all []error
	for _, r := range results {
		all = append(all, r.err)
	}
	return combineFailures(all)
}

// combineFailures is like errors.Join, but keeps the exit code of the first error and the texts
// of all.
func combineFailures(all []error) error {
	err := errors.Join(all...)
	if first, has := errors.AsType[*cli.ExitError](err); has {
		return &cli.ExitError{Code: first.Code, Err: errors.New(err.Error())}
	}
	return err
}

func anySucceeded(results []clusterRules) bool {
	return slices.ContainsFunc(results, func(r clusterRules) bool { return r.err == nil })
}

// gaps returns one sentence for each node that may not enforce the cluster's rules.
func gaps(results []clusterRules) (lines []string) {
	for _, r := range results {
		for _, node := range r.Unconfirmed {
			lines = append(lines, fmt.Sprintf("%s: node %d has not confirmed the current rules; if it is running, it uses its old ones until it reaches its cluster again", r.HTTP, node))
		}
		for _, node := range r.Unprotected {
			lines = append(lines, fmt.Sprintf("%s: node %d has no access control, so it cannot enforce the rules; start it with --access-file", r.HTTP, node))
		}
	}
	return lines
}

func warn(cmd *cobra.Command, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", line)
	}
}

// createInClusters stores an entry in the clusters. The token itself is not sent to them.
func (f *tokenStore) createInClusters(cmd *cobra.Command, e *access.Entry, token string) error {
	rule := brokerapi.AccessRule{Kind: string(e.Kind), Name: e.Name, Expires: e.Expires, Allow: e.GrantTexts()}
	if e.Kind == access.Token {
		rule.SHA256 = hex.EncodeToString(e.Hash[:])
	}
	body, err := json.Marshal(rule)
	if err != nil {
		return cli.Failure(err)
	}
	results := f.askClusters(cmd.Context(), brokerapi.Request{Method: http.MethodPost, Body: body})
	if !anySucceeded(results) {
		return failureOf(results)
	}
	for _, r := range results {
		if r.err == nil && !f.json {
			fmt.Fprintf(cmd.ErrOrStderr(), "added %s %s to the cluster of %s\n", e.Kind, e.Name, r.HTTP)
		}
	}
	warn(cmd, gaps(results))
	return cmp.Or(f.printCreated(cmd, e, token, results), failureOf(results))
}

// revokeInClusters removes an entry from the clusters. A cluster that lacks it is no failure if
// another has it, so that a partial revocation can be repeated.
func (f *tokenStore) revokeInClusters(cmd *cobra.Command, name string) error {
	results := f.askClusters(cmd.Context(), brokerapi.Request{Method: http.MethodDelete, Query: url.Values{"kind": {string(f.kind())}, "name": {name}}})
	if !anySucceeded(results) {
		return failureOf(results)
	}
	var text strings.Builder
	var open []string
	for i, r := range results {
		switch {
		case brokerapi.CodeOf(r.err) == "RULE_NOT_FOUND":
			warn(cmd, []string{r.Error})
			// A node may have missed an earlier revocation, or have the entry in its file.
			now := f.askCluster(cmd.Context(), r.HTTP, brokerapi.Request{Method: http.MethodGet})
			r.Access, r.err = now.Access, now.err
			r.Entries = slices.DeleteFunc(r.Entries, func(e brokerapi.AccessRule) bool { return e.Name != name || e.Kind != string(f.kind()) })
			results[i] = r
		case r.err == nil:
			fmt.Fprintf(&text, "revoked %s %s in the cluster of %s\n", f.kind(), name, r.HTTP)
		}
		if slices.ContainsFunc(r.Entries, func(e brokerapi.AccessRule) bool { return e.Source == brokerapi.SourceFile }) {
			open = append(open, fmt.Sprintf("%s: the node's access file lists %s too; remove it from the file on every node", r.HTTP, name))
		}
	}
	open = append(gaps(results), open...)
	status, err := "revoked", failureOf(results)
	if warn(cmd, open); err != nil {
		status = "failed"
	} else if len(open) > 0 {
		status, err = "pending", &cli.ExitError{Code: cli.ExitInconclusive, Err: errors.New("the revocation is stored, but may not be in force on every node; check with pestle token list")}
	}
	return cmp.Or(f.print(cmd, map[string]any{"name": name, "status": status, "clusters": results}, text.String()), err)
}

func (f *tokenStore) listClusters(cmd *cobra.Command) error {
	results := f.askClusters(cmd.Context(), brokerapi.Request{Method: http.MethodGet})
	if !anySucceeded(results) {
		return failureOf(results)
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "KIND\tNAME\tSTORED IN\tEXPIRES\tALLOW")
	for _, r := range results {
		for _, e := range r.Entries {
			if len(results) > 1 || e.Source == brokerapi.SourceFile {
				e.Source += " of " + r.HTTP
			}
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", e.Kind, cmp.Or(e.Name, "-"), e.Source, describeExpiry(e.Expires), strings.Join(e.Allow, " "))
		}
	}
	_ = table.Flush() // a strings.Builder never fails
	warn(cmd, gaps(results))
	return cmp.Or(f.print(cmd, map[string]any{"clusters": results}, text.String()), failureOf(results))
}
