package client

import (
	"pestle/broker/internal/retention"
	"pestle/broker/state"
)

// parseRetention converts the JSON form of a topic's retention limits to their stored form.
func parseRetention(_ settingTarget, body []byte) ([]byte, error) {
	r, err := retention.Parse(body)
	return r.Encode(), err
}

func (c *admin) showRetention(x settingTarget, value []byte) any {
	shown := struct {
		Topic     string          `json:"topic"`
		Retention *retention.JSON `json:"retention"`
		Retained  int64           `json:"retained_count,omitempty"`
	}{Topic: x.topic.Name, Retention: retention.Show(state.RetentionOf(value))}
	for _, at := range x.topic.Placements {
		if p := c.PartitionAt(at); p != nil {
			shown.Retained += p.Retained()
		}
	}
	return shown
}
