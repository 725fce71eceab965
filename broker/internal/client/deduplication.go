package client

import (
	"pestle/broker/internal/retention"
	"pestle/broker/state"
)

// parseDeduplication converts the JSON form of a topic's deduplication window to its stored form.
func parseDeduplication(x settingTarget, body []byte) ([]byte, error) {
	d, err := retention.ParseDeduplication(body)
	d.Partitions = int64(x.topic.PublishWidth())
	return d.Encode(), err
}

func showDeduplication(x settingTarget, value []byte) any {
	return struct {
		Topic         string                       `json:"topic"`
		Deduplication *retention.DeduplicationJSON `json:"deduplication"`
	}{x.topic.Name, retention.ShowDeduplication(state.DeduplicationOf(value))}
}
