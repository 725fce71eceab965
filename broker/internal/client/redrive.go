package client

import (
	"fmt"

	"pestle/broker/internal/policy"
	"pestle/broker/nsq"
	"pestle/broker/state"
)

// parseRedrive converts the JSON form of a redrive to its stored form.
func (c *admin) parseRedrive(x settingTarget, body []byte) ([]byte, error) {
	current := policy.MustDecode(c.Meta.Settings.Get(x.topic.Partition, x.channel.ID, policy.Name))
	r, err := policy.ParseRedrive(current.DeadLetterTopic, body)
	switch {
	case err != nil:
		return nil, err
	case r.From == x.topic.Name:
		return nil, fmt.Errorf("from must name the dead-letter topic, and %s is the channel's own topic", r.From)
	case c.Meta.ByName[r.From] == nil:
		return nil, settingError{"TOPIC_NOT_FOUND", fmt.Sprintf("there is no topic %s to take dead letters from", r.From)}
	case r.IDs != "" && c.Meta.Level < state.Level3:
		return nil, settingError{CodeLevelTooLow, c.levelAdvice(state.Level3, "a redrive of chosen dead letters")}
	}
	for i := range r.IDs.Len() {
		if _, exists := c.Meta.ByName[r.From].NumberOfMessage(r.IDs.At(i)); !exists {
			return nil, fmt.Errorf("message %s is not in %s; give the id that a peek with state=dead shows, not the header dead-letter-id", nsq.ID(r.IDs.At(i)), r.From)
		}
	}
	return r.Encode(), nil
}

// redriveStatus describes a channel's latest redrive.
type redriveStatus struct {
	State  string `json:"state"` // "running" or "done"
	From   string `json:"from"`
	Rate   int64  `json:"rate"`
	Moved  uint64 `json:"moved"`
	Chosen int    `json:"chosen,omitempty"` // number of dead letters that it is limited to
	// Unsearched counts the messages of From in the groups in which the channel's topic has no partition.
	Unsearched int64 `json:"unsearched,omitempty"`
}

func (c *admin) showRedrive(x settingTarget, value []byte) any {
	shown := struct {
		Topic   string         `json:"topic"`
		Channel string         `json:"channel"`
		Redrive *redriveStatus `json:"redrive"`
	}{Topic: x.topic.Name, Channel: x.channel.Name}
	r := policy.MustDecodeRedrive(value)
	if r.Rate == 0 {
		return shown
	}
	shown.Redrive = &redriveStatus{State: "done", From: r.From, Rate: r.Rate, Chosen: r.IDs.Len(), Unsearched: c.countUnsearched(c.Meta.ByName[r.From], x.topic)}
	revision := c.Meta.Settings.Find(x.topic.Partition, x.channel.ID, policy.RedriveName).Revision
	for _, at := range x.topic.Placements {
		progress := c.delivery.RedriveProgress(at, x.channel.ID, revision)
		if !progress.Done {
			shown.Redrive.State = "running"
		}
		if progress.Revision != 0 {
			shown.Redrive.Moved += c.PartitionAt(at).Channel(x.channel.ID).Redriven - progress.Base
		}
	}
	return shown
}

// countUnsearched returns how many stored messages of a dead-letter topic, which may be nil, no
// redrive to a topic can reach. A move is one entry, so it stays within a group.
func (c *admin) countUnsearched(from, to *state.Topic) (n int64) {
	if from == nil {
		return 0
	}
	for _, at := range from.Placements {
		if _, shared := to.FirstIn(at.Group); !shared && c.PartitionAt(at) != nil {
			n += int64(c.PartitionAt(at).Messages.Count())
		}
	}
	return n
}
