package client

import (
	"fmt"

	"pestle/broker/internal/proposal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Requested handles an HTTP request. A request that arrives during recovery is queued until
// Start.
func (c *Clients) Requested(now step.Time, r *step.Request, fx *step.Effects) {
	if r.Kind >= step.ReqBatch {
		c.queueRequest(now, r, fx)
		return
	}
	if r.Kind == step.ReqAccess || r.Kind == step.ReqChangeAccess {
		c.requestAccess(now, r, fx)
		return
	}
	if r.Kind == step.ReqGrow {
		c.requestGrowth(now, r, fx)
		return
	}
	if r.Kind.IsHistory() {
		c.historyRequest(now, r, fx)
		return
	}
	if r.Kind.IsSetting() {
		c.requestSetting(now, r, fx)
		return
	}
	if r.Kind >= step.ReqBarrier {
		c.backupRequest(now, r, fx)
		return
	}
	if r.Kind >= step.ReqRead {
		c.clusterRequest(now, r, fx)
		return
	}
	if code, text := c.checkRequest(r); code != "" {
		fx.Reply(r.ID, code, text)
		return
	}
	if !c.Recovered {
		c.early = append(c.early, r)
		return
	}
	if c.needsCurrentMetadata(r) {
		c.proposeAll(now, []proposal.Proposal{barrier(0)}, orReply(r, func(fx *step.Effects) { c.topicRequest(c.Now, r, fx) }), fx)
		return
	}
	c.topicRequest(now, r, fx)
}

// needsCurrentMetadata reports whether this node must catch up before it handles a request. Another
// node may have added partitions, created a name that the request would be refused without, or
// deleted a name and created it again with a new ID.
func (c *node) needsCurrentMetadata(r *step.Request) bool {
	if r.Kind != step.ReqPublish || r.Channel == "" {
		return r.Kind >= step.ReqDelete
	}
	t := c.Meta.ByName[r.Topic]
	if t == nil {
		return true
	}
	_, exists := t.Channel(r.Channel)
	return !exists
}

// topicRequest handles a valid request to publish, or to manage a topic or channel.
func (c *Clients) topicRequest(now step.Time, r *step.Request, fx *step.Effects) {
	if r.Kind >= step.ReqDelete {
		c.manage(now, r, fx)
		return
	}
	if r.Kind != step.ReqPublish {
		c.create(now, r, fx)
		return
	}
	c.begin(now, c.publishOf(r), fx)
}

// queueRequest handles a batch, a pull or its answers.
func (c *Clients) queueRequest(now step.Time, r *step.Request, fx *step.Effects) {
	switch {
	case !c.Recovered:
		c.early = append(c.early, r)
	case r.Kind == step.ReqBatch:
		c.publishBatch(now, r, fx)
	case r.Kind == step.ReqPull:
		c.web.startPull(now, r, fx)
	case r.Kind == step.ReqCancelPull:
		c.web.cancelPull(now, r, fx)
	default:
		c.whenLevelKnown(now, state.Level3, func(now step.Time, fx *step.Effects) { c.web.answerAll(now, r, fx) }, fx)
	}
}

// checkRequest validates an HTTP request. It returns an error code and message, or empty
// strings if the request is valid.
func (c *node) checkRequest(r *step.Request) (code, text string) {
	if !nsq.ValidName(r.Topic) {
		return "INVALID_TOPIC", fmt.Sprintf("topic name %q is not valid", r.Topic)
	}
	if (r.Kind == step.ReqCreateChannel || r.Channel != "") && !nsq.ValidName(r.Channel) {
		return "INVALID_ARG_CHANNEL", fmt.Sprintf("channel name %q is not valid", r.Channel)
	}
	if r.Partitions < 0 || r.Partitions == 0 && r.Kind == step.ReqGrow || r.Partitions > state.MaxTopicPartitions {
		return "INVALID_PARTITIONS", fmt.Sprintf("a topic has 1 to %d partitions, not %d", state.MaxTopicPartitions, r.Partitions)
	}
	if r.Kind != step.ReqPublish {
		return "", ""
	}
	if r.DeferMS < 0 || r.DeferMS > c.Config.Limits.MaxDeferMS && !r.LongDelay {
		return "INVALID_DEFER", fmt.Sprintf("the delay is %d ms; it must be 0 to %d", r.DeferMS, c.Config.Limits.MaxDeferMS)
	}
	if r.Channel != "" && r.DeferMS != 0 {
		return "INVALID_DEFER", "a publish to one channel cannot have a delay"
	}
	if len(r.Bodies) == 0 {
		return "MSG_EMPTY", "the request contains no message"
	}
	for _, body := range r.Bodies {
		if len(body) == 0 {
			return "MSG_EMPTY", "a message is empty"
		}
		if int64(len(body)) > c.Config.Limits.MaxMessageSize {
			return "MSG_TOO_BIG", fmt.Sprintf("a message has %d bytes, which is more than %d", len(body), c.Config.Limits.MaxMessageSize)
		}
	}
	return c.checkExtension(r)
}

// StopText is the error message for requests that are refused because the broker is
// shutting down.
const StopText = "the broker is stopping"

// The HTTP error codes of an operation that failed without any effect.
const (
	codeExiting  = "EXITING"
	codeDiskFull = "DISK_FULL"
	codeRefused  = "REFUSED"
)

// codeOf returns the HTTP error code for an operation whose entry was refused.
func codeOf(cause proposal.Cause) string {
	if cause == proposal.CauseDiskFull {
		return codeDiskFull
	}
	return codeRefused
}
