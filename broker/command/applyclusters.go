package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/form"
)

// This file has what pestle topic apply does if --http is repeated.

// repeatedHTTP is the value of a flag --http that may be repeated. The node gets the last address.
type repeatedHTTP struct {
	node      *clusterNode
	addresses []string
}

func (f *repeatedHTTP) String() string { return f.node.http }
func (f *repeatedHTTP) Type() string   { return "string" }

func (f *repeatedHTTP) Set(address string) error {
	f.node.http, f.addresses = address, append(f.addresses, address)
	return nil
}

// appliedCluster is the result of pestle topic apply on one of several clusters.
type appliedCluster struct {
	HTTP    string          `json:"http"`
	Number  int             `json:"cluster_number"`
	Changes json.RawMessage `json:"changes"`
	Error   string          `json:"error,omitempty"`

	node    clusterNode
	status  *brokerapi.ClusterStatus
	changes []appliedChange
}

// send sends the request, and keeps the changes in its response.
func (c *appliedCluster) send(cmd *cobra.Command, r brokerapi.Request) error {
	var result struct{ Changes json.RawMessage }
	c.Changes, c.changes = nil, nil
	if _, err := c.node.decode(cmd.Context(), r, &result); err != nil {
		return err
	}
	c.Changes = result.Changes
	if err := json.Unmarshal(result.Changes, &c.changes); err != nil {
		return cli.Failure(fmt.Errorf("%s: the response has no list of changes: %w", c.HTTP, err))
	}
	return nil
}

// findClusters returns one entry for each cluster that the addresses belong to.
func (f *repeatedHTTP) findClusters(cmd *cobra.Command) (clusters []*appliedCluster, err error) {
	if err := checkHTTPAddresses(f.addresses); err != nil {
		return nil, err
	}
	for _, address := range f.addresses {
		c := &appliedCluster{HTTP: address, node: *f.node}
		c.node.http, c.node.timeout = address, clusterTimeout
		if c.status, _, err = c.node.fetchStatus(cmd.Context()); err != nil {
			return nil, err
		}
		c.Number, c.node.timeout = c.status.Number, applyTimeout
		if at := slices.IndexFunc(clusters, func(other *appliedCluster) bool {
			return other.Number == c.Number && other.status.SameCluster(*c.status)
		}); at >= 0 {
			warn(cmd, []string{fmt.Sprintf("%s and %s are nodes of one cluster, so only the first is used", clusters[at].HTTP, address)})
			continue
		}
		clusters = append(clusters, c)
	}
	return clusters, nil
}

// apply sends a request for /topic/apply to every cluster, after all of them have accepted it as a
// dry run. It then reports how the clusters differ.
func (f *repeatedHTTP) apply(cmd *cobra.Command, file form.Values, r brokerapi.Request, dryRun bool) error {
	clusters, err := f.findClusters(cmd)
	if err != nil {
		return err
	}
	trial := r
	trial.Query = url.Values{}
	maps.Copy(trial.Query, r.Query)
	trial.Query.Set("dry_run", "true")
	var planned []appliedChange
	for _, c := range clusters {
		if err := c.send(cmd, trial); err != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "the file cannot be applied to the cluster of %s, so no cluster was changed\n", c.HTTP)
			return locateInFile(file, err)
		}
		planned = append(planned, c.changes...)
	}
	if !dryRun {
		if err := confirmChanges(cmd, planned); err != nil {
			return err
		}
	}
	var failures []error
	for _, c := range clusters {
		if !dryRun && len(c.changes) > 0 {
			if err := c.send(cmd, r); err != nil {
				c.Error, failures = err.Error(), append(failures, err)
			}
		}
	}
	differences, err := compareClusters(cmd.Context(), clusters)
	encoded, notJSON := json.Marshal(map[string]any{"dry_run": dryRun, "clusters": clusters, "differences": differences})
	if notJSON != nil {
		return cli.Failure(notJSON)
	}
	return cmp.Or(f.node.show(cmd, encoded, func(out io.Writer) {
		for _, c := range clusters {
			if fmt.Fprintf(out, "%s (cluster number %d)\n", c.HTTP, c.Number); c.Error == "" {
				printApplied(out, c.changes, dryRun)
			} else {
				fmt.Fprintln(out, "failed; run the command again to continue")
			}
			fmt.Fprintln(out)
		}
		if err == nil {
			printDifferences(out, differences)
		}
	}), combineFailures(append(failures, err)))
}
