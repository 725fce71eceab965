package kafka

import (
	"context"
	"slices"
	"strings"

	"pestle/systems"
)

// ViewCluster implements systems.ClusterViewer.
func (s *System) ViewCluster(ctx context.Context, n systems.Node) string {
	brokers, _, err := readMetadata(ctx, s.direct(), n)
	if err != nil || len(brokers) == 0 {
		return ""
	}
	var addresses []string
	for _, b := range brokers {
		addresses = append(addresses, addressOf(b))
	}
	slices.Sort(addresses)
	return "has the members " + strings.Join(addresses, ", ")
}
