package client

import (
	"slices"
	"strings"

	"pestle/broker/step"
)

// maxPubCounts is the number of topics for which one connection counts its messages. It
// bounds the memory of a producer that keeps using new topic names.
const maxPubCounts = 1000

// countPublish adds n messages for a topic to the connection's statistics.
func (cn *Conn) countPublish(topic string, n int64) {
	cn.published += n
	i, found := slices.BinarySearchFunc(cn.pubCounts, topic, func(p step.PubCount, topic string) int { return strings.Compare(p.Topic, topic) })
	if found {
		cn.pubCounts[i].Count += n
	} else if len(cn.pubCounts) < maxPubCounts {
		cn.pubCounts = slices.Insert(cn.pubCounts, i, step.PubCount{Topic: topic, Count: n})
	}
}

// publishedByTopic returns a copy of the connection's counts, or nil if it has none.
func (cn *Conn) publishedByTopic() *step.PubCounts {
	if len(cn.pubCounts) == 0 {
		return nil
	}
	counts := slices.Clone(cn.pubCounts)
	return &counts
}
