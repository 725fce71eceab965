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

func showRetention(x settingTarget, value []byte) any {
	return struct {
		Topic     string          `json:"topic"`
		Retention *retention.JSON `json:"retention"`
	}{x.topic.Name, retention.Show(state.RetentionOf(value))}
}
