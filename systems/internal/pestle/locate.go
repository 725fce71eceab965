package pestle

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/deadletter"
	"pestle/systems/internal/web"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	topics, err := deadletter.UnattendedTopics(ctx, n)
	if err != nil {
		return nil, err
	}
	search := deadletter.Search{Place: "the topic %.120q of the broker", IDsIn: idsIn}
	return search.In(slices.Sorted(maps.Keys(topics)), func(topic string) ([]string, error) { return readLog(ctx, n, topic) })
}

// readLog returns the unfinished messages of all partitions of a topic.
func readLog(ctx context.Context, n systems.Node, topic string) (bodies []string, err error) {
	const largestPage = "64"
	var partition int
	var offset uint64
	for len(bodies) < deadletter.MostMessages {
		var page brokerapi.Log
		query := map[string]string{"topic": topic, "partition": strconv.Itoa(partition), "offset": strconv.FormatUint(offset, 10), "count": largestPage}
		err := web.GetPatiently(ctx, n, "/log", query, &page)
		pastLastPartition := partition > 0 && errors.Is(err, systems.ErrRefused)
		if pastLastPartition {
			break
		}
		if err != nil {
			return bodies, err
		}
		for _, m := range page.Messages {
			bodies = append(bodies, string(m.Body))
			offset = m.Offset + 1
		}
		if len(page.Messages) == 0 {
			partition++
			offset = 0
		}
	}
	return bodies, nil
}
