package client

import (
	"pestle/broker/internal/policy"
)

// loopError lists the topics through which a policy would send dead letters in a loop.
type loopError []string

func (e loopError) Error() string { return policy.LoopText(e) }

// parsePolicy converts the JSON form of a channel's policy to its stored form.
func (c *admin) parsePolicy(x settingTarget, body []byte) ([]byte, error) {
	p, err := policy.Parse(x.topic.Name, body)
	if err != nil {
		return nil, err
	}
	if loop := c.Meta.DeadLetterLoop(x.topic, p.DeadLetterTopic); loop != nil {
		return nil, loopError(loop)
	}
	if level, key := p.Level(); level > c.Meta.Level {
		return nil, settingError{CodeLevelTooLow, c.levelAdvice(level, "the policy key "+key)}
	}
	return p.EncodeAt(c.Meta.Level), nil
}

func showPolicy(x settingTarget, value []byte) any {
	shown := struct {
		Topic   string         `json:"topic"`
		Channel string         `json:"channel"`
		Policy  *policy.Policy `json:"policy"`
	}{Topic: x.topic.Name, Channel: x.channel.Name}
	if p := policy.MustDecode(value); p.IsSet() {
		shown.Policy = &p
	}
	return shown
}
