package client

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/policy"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A setting of a topic or channel is changed by one entry in the metadata group, so all
// partitions end up with the same value. The leader of each data group then copies it to its
// partitions. Delivery reads only those copies: they are ordered with the partition's
// messages, and a new leader has them even if its metadata is behind.

// settingKind describes how one setting is converted between JSON and its stored form.
type settingKind struct {
	feature string // names the setting in the message that asks for a cluster upgrade
	invalid string // error code for a value that parse refuses
	// parse returns the stored form, which is not empty. It may return a settingError.
	parse func(x settingTarget, body []byte) ([]byte, error)
	// show returns the response to a request. The value is empty if the setting is not set.
	show func(x settingTarget, value []byte) any
}

// settingTarget is the topic or channel that a setting belongs to.
type settingTarget struct {
	topic   *state.Topic
	channel state.ChannelInfo // zero for a setting of the topic
}

// settingError is an error of settingKind.parse that has its own code.
type settingError struct{ code, text string }

func (e settingError) Error() string { return e.text }

// settingKindOf returns the description of the setting with the given name.
func (c *admin) settingKindOf(name string) (kind settingKind, exists bool) {
	switch name {
	case policy.Name:
		return settingKind{"a channel policy", "INVALID_POLICY", c.parsePolicy, showPolicy}, true
	case policy.RedriveName:
		return settingKind{"a redrive", "INVALID_REDRIVE", c.parseRedrive, c.showRedrive}, true
	case state.RetentionSetting:
		return settingKind{"retention", "INVALID_RETENTION", parseRetention, c.showRetention}, true
	case state.DeduplicationSetting:
		return settingKind{"a deduplication window", "INVALID_DEDUPLICATION", parseDeduplication, showDeduplication}, true
	default:
		return settingKind{}, false
	}
}

// settingRequest is a request to read, replace or remove a setting.
type settingRequest struct {
	admin   *admin
	request *step.Request
	kind    settingKind

	// The remaining fields are used while the request waits for the partitions' copies.
	setting  state.Setting // the committed original
	owner    settingTarget // its topic and channel, which may have been deleted since
	opened   int           // number of partitions for which it has proposed the missing opens; the topic may gain more
	copied   int           // the partitions with lower numbers have the copy
	deadline int64
	timer    step.Deadline
}

// requestSetting handles a request for a setting. It first waits for a no-op entry in the
// metadata group, so that it sees whatever was just done through another node. Without a
// majority, a read returns this node's value.
func (c *admin) requestSetting(now step.Time, r *step.Request, fx *step.Effects) {
	kind, exists := c.settingKindOf(r.Setting)
	switch code, text := c.checkRequest(r); {
	case !exists:
		fx.Reply(r.ID, "INVALID_REQUEST", fmt.Sprintf("there is no setting %q", r.Setting))
	case code != "":
		fx.Reply(r.ID, code, text)
	case !c.Recovered:
		c.early = append(c.early, r)
	default:
		x := &settingRequest{admin: c, request: r, kind: kind}
		c.ops.proposeAll(now, []proposal.Proposal{barrier(0)}, x.caughtUp, fx)
	}
}

func (x *settingRequest) caughtUp(code, text string, fx *step.Effects) {
	switch c := x.admin; {
	case x.request.Kind == step.ReqGet:
		x.respond(fx)
	case code != "":
		fx.Reply(x.request.ID, code, text)
	default:
		c.whenLevelKnown(c.Now, x.level(), x.propose, fx)
	}
}

// level returns the feature level that a change of the setting needs.
func (x *settingRequest) level() state.Level {
	return state.LevelOf(state.Setting{Name: x.request.Setting}.Encode())
}

// target returns the request's topic and channel. If either does not exist, it refuses the
// request.
func (x *settingRequest) target(fx *step.Effects) (target settingTarget, exists bool) {
	r := x.request
	if target.topic = x.admin.Meta.ByName[r.Topic]; target.topic == nil {
		fx.Reply(r.ID, "TOPIC_NOT_FOUND", fmt.Sprintf("there is no topic %s; create it with POST /topic/create", r.Topic))
		return target, false
	}
	if target.channel, exists = target.topic.Channel(r.Channel); r.Channel != "" && !exists {
		fx.Reply(r.ID, "CHANNEL_NOT_FOUND", fmt.Sprintf("topic %s has no channel %s; create it with POST /channel/create", r.Topic, r.Channel))
		return target, false
	}
	return target, true
}

// respond sends the setting's current value.
func (x *settingRequest) respond(fx *step.Effects) {
	target, exists := x.target(fx)
	if !exists {
		return
	}
	x.reply(target, x.admin.Meta.Settings.Get(target.topic.Partition, target.channel.ID, x.request.Setting), fx)
}

func (x *settingRequest) reply(target settingTarget, value []byte, fx *step.Effects) {
	shown, err := json.Marshal(x.kind.show(target, value))
	if err != nil {
		panic("client: " + err.Error()) // unreachable: settings hold only numbers, strings and bools
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: x.request.ID, Reply: &step.Reply{Value: shown}})
}

// entry returns the entry that performs the request, or refuses the request.
func (x *settingRequest) entry(fx *step.Effects) (e state.Setting, valid bool) {
	r := x.request
	target, exists := x.target(fx)
	if !exists {
		return e, false
	}
	x.owner = target
	e = state.Setting{Partition: target.topic.Partition, Channel: target.channel.ID, Name: r.Setting}
	if r.Kind == step.ReqUnset {
		return e, true
	}
	var err error
	e.Value, err = x.kind.parse(target, r.Value)
	if loop, isLoop := errors.AsType[loopError](err); isLoop {
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: &step.Reply{Code: "DEAD_LETTER_LOOP", Text: loop.Error(), Loop: loop}})
	} else if err != nil {
		refusal := settingError{code: x.kind.invalid}
		errors.As(err, &refusal)
		fx.Reply(r.ID, refusal.code, err.Error())
	}
	return e, err == nil
}

func (x *settingRequest) propose(now step.Time, fx *step.Effects) {
	c := x.admin
	if !c.requireLevel(x.request, x.level(), x.kind.feature, fx) {
		return
	}
	if e, valid := x.entry(fx); valid {
		// The entry may use the reserved disk space, because a setting such as retention can free a full disk.
		x.setting = e
		c.ops.proposeAll(now, []proposal.Proposal{{Kind: state.KindSetting, Payload: e.Encode(), Essential: true}}, x.committed, fx)
	}
}

func (x *settingRequest) committed(code, text string, fx *step.Effects) {
	c, wanted := x.admin, x.setting
	if code != "" {
		fx.Reply(x.request.ID, code, text)
		return
	}
	if x.setting = c.Meta.Settings.Find(wanted.Partition, wanted.Channel, wanted.Name); !bytes.Equal(x.setting.Value, wanted.Value) {
		if _, valid := x.entry(fx); valid { // another request came first, and usually makes this one invalid
			fx.Reply(x.request.ID, "CONFLICT", "a concurrent request changed the topic or channel; nothing was written, try again")
		}
		return
	}
	x.deadline = c.Now.Mono + operationTimeout
	c.awaitingCopies[keyOf(wanted)] = append(c.awaitingCopies[keyOf(wanted)], x)
	x.Expire(c.Now, fx)
}

// settingKey identifies a setting in the metadata.
type settingKey struct {
	partition, channel uint32
	name               string
}

func keyOf(e state.Setting) settingKey { return settingKey{e.Partition, e.Channel, e.Name} }

// Expire responds if all partitions have the setting or the time is up. Otherwise it checks
// again after a tick, because a copy can also arrive in a snapshot.
func (x *settingRequest) Expire(now step.Time, fx *step.Effects) {
	c, e := x.admin, x.setting
	t := c.Meta.TopicOf(e.Partition)
	deleted := t == nil || e.Channel != 0 && !t.Has(e.Channel)
	for ; !deleted && x.copied < t.Width(); x.copied++ {
		at := t.At(x.copied)
		if c.Work++; c.Group(at.Group).Settings.Find(at.Partition, e.Channel, e.Name).Revision < e.Revision {
			break
		}
	}
	switch {
	case deleted: // the setting may have had an effect before that, so the request is not refused
		x.reply(x.owner, e.Value, fx)
	case x.copied == t.Width():
		x.respond(fx)
	case now.Mono >= x.deadline || c.Stopping != step.Serving:
		fx.Reply(x.request.ID, consensus.CodeQuorumLost, fmt.Sprintf("the setting is stored, but partition %d has not confirmed it yet; it takes effect there once the partition has a leader", x.copied))
	default:
		// Nobody else may open a partition that has never been used, such as one for dead letters.
		if x.copied >= x.opened && !c.isOpen(t.At(x.copied), e.Channel) {
			x.opened = t.Width()
			c.ops.openMissing(t, math.MaxUint32)
		}
		c.Deadlines.Set(&x.timer, now.Mono+c.Config.Tick, x)
		return
	}
	c.Deadlines.Cancel(&x.timer)
	key := keyOf(e)
	if c.awaitingCopies[key] = slices.DeleteFunc(c.awaitingCopies[key], func(other *settingRequest) bool { return other == x }); len(c.awaitingCopies[key]) == 0 {
		delete(c.awaitingCopies, key)
	}
}

// SettingApplied handles a setting entry of any group. It copies an original to the
// partitions that this node leads, and responds to the requests that waited for a copy.
func (c *admin) SettingApplied(now step.Time, group uint32, e state.Setting, fx *step.Effects) {
	t := c.Meta.TopicOf(e.Partition)
	switch {
	case t == nil:
	case group == 0 && e.Name == state.SettingOwners:
		c.delivery.OwnersChanged(t, e.Channel)
	case group == 0:
		for _, at := range t.Placements {
			c.copySetting(c.Meta.Settings.Find(e.Partition, e.Channel, e.Name), at)
		}
	default:
		for _, x := range slices.Clone(c.awaitingCopies[settingKey{t.Partition, e.Channel, e.Name}]) {
			x.Expire(now, fx)
		}
	}
}

// copySetting proposes to copy a setting from the metadata to a partition, if this node leads
// the partition and the partition has an older value.
func (c *admin) copySetting(e state.Setting, to state.Placement) {
	c.Work++
	s, g := c.consensus.Replica(to.Group), c.Group(to.Group)
	e.Partition = to.Partition
	if s.Leads && e.IsCopied() && g.HasOwner(e) && g.Settings.Find(e.Partition, e.Channel, e.Name).Revision < e.Revision {
		if e.Name == state.DeduplicationSetting { // keys that have expired must not come back under the new value
			c.delivery.ExpireKeys(to.Group, c.PartitionAt(to))
		}
		c.consensus.Propose(proposal.Proposal{Group: to.Group, Kind: state.KindSetting, Payload: e.Encode(), Essential: true, InTerm: s.Serving})
	}
}

// CopySettingsTo copies the settings of a partition that was just opened, or of one of its
// channels if the channel ID is not 0.
func (c *admin) CopySettingsTo(group uint32, p *state.Partition, channel uint32) {
	if t := c.Meta.TopicOf(p.ID); t != nil {
		for _, e := range c.Meta.Settings.Of(t.Partition, channel) {
			c.copySetting(e, state.Placement{Partition: p.ID, Group: group})
		}
	}
}

// CopySettings proposes the copies that a group lacks, or that any group lacks if the
// argument is step.AllGroups. It is called when this node becomes a group's leader, and when
// a snapshot replaces the metadata.
func (c *admin) CopySettings(group uint32) {
	for i, g := range c.Groups {
		id := uint32(i + 1)
		if len(c.Meta.Settings) == 0 || group != id && group != step.AllGroups {
			continue
		}
		for _, p := range g.Partitions {
			c.Work.Add(1 + len(p.Channels))
			c.CopySettingsTo(id, p, 0)
			for _, ch := range p.Channels {
				c.CopySettingsTo(id, p, ch.ID)
			}
		}
	}
}
