package server

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// parsePosition reads a position in a topic. Sixteen hexadecimal digits are a message ID,
// and no offset is that long.
func parsePosition(text string) (at step.Position, valid bool) {
	switch text {
	case "earliest":
		return step.Position{Kind: step.AtEarliest}, true
	case "latest":
		return step.Position{Kind: step.AtLatest}, true
	}
	if at, valid = parseMessageID(text); valid {
		return at, true
	}
	if offset, err := strconv.ParseUint(text, 10, 64); err == nil {
		return step.Position{Kind: step.AtOffset, Value: offset}, offset <= state.MaxOffset
	}
	if age, isAge := strings.CutPrefix(text, "-"); isAge {
		ns, valid := keyvalue.ParseDuration(age)
		return step.Position{Kind: step.AtAge, Value: uint64(min(ns, step.MaxDuration))}, valid
	}
	ns, valid := parseTime(text)
	return step.Position{Kind: step.AtTime, Value: uint64(ns)}, valid
}

// parseTime reads an RFC 3339 time, and returns it in ns since the Unix epoch. A time that
// this cannot express becomes the nearest one that it can.
func parseTime(text string) (ns int64, valid bool) {
	t, err := time.Parse(time.RFC3339, strings.Replace(text, " ", "+", 1)) // an unescaped + in a query arrives as a space
	return max(0, min(int64(t.Sub(time.Unix(0, 0))), math.MaxInt64)), err == nil
}

func parseMessageID(text string) (at step.Position, valid bool) {
	var id nsq.MessageID
	if len(text) != len(id) {
		return at, false
	}
	copy(id[:], text)
	number, valid := id.Position()
	return step.Position{Kind: step.AtMessage, Value: number}, valid
}

// positionParam returns the position that a query parameter and the optional parameter
// "partition" describe.
func positionParam(values url.Values, parameter string) (step.Position, error) {
	const forms = "earliest, latest, a time such as 2026-01-31T09:00:00Z, an age such as -1h, an offset or a message ID"
	if !values.Has(parameter) {
		return step.Position{}, &httpError{http.StatusBadRequest, "MISSING_ARG_" + strings.ToUpper(parameter), "give " + forms}
	}
	at, valid := parsePosition(values.Get(parameter))
	if !valid {
		return at, &httpError{http.StatusBadRequest, "INVALID_POSITION", fmt.Sprintf("%s must be %s, not %.80q", parameter, forms, values.Get(parameter))}
	}
	number, err := numberParam(values, "partition", 0, 0, math.MaxInt32)
	at.Partition, at.OnePartition = int(number), values.Has("partition")
	return at, err
}

// channelRequest returns a request for the topic and channel that a query names.
func channelRequest(r *http.Request, kind step.RequestKind) (req step.Request, values url.Values, err error) {
	req.Kind = kind
	if values, err = parameters(r); err != nil {
		return req, nil, err
	}
	if req.Topic, err = name(values, "topic", "INVALID_ARG_TOPIC"); err != nil {
		return req, nil, err
	}
	req.Channel, err = name(values, "channel", "INVALID_ARG_CHANNEL")
	return req, values, err
}

// seek handles POST /channel/seek.
func (s *httpAPI) seek(r *http.Request) (any, error) {
	req, values, err := channelRequest(r, step.ReqSeek)
	if err != nil {
		return nil, err
	}
	if req.History.Position, err = positionParam(values, "to"); err != nil {
		return nil, err
	}
	reply, err := s.ask(r.Context(), req)
	return brokerapi.Seek(reply.Sought), err
}

// previewSeek handles GET /channel/seek, which counts what a seek to the position "to" would do,
// or the creation of the channel at the position "start".
func (s *httpAPI) previewSeek(r *http.Request) (any, error) {
	req, values, err := channelRequest(r, step.ReqSeek)
	if err != nil {
		return nil, err
	}
	parameter := "to"
	if values.Has("start") && !values.Has("to") {
		parameter = "start"
	}
	if req.History.Position, err = positionParam(values, parameter); err != nil {
		return nil, err
	}
	if parameter == "start" {
		if exists, err := s.checkStart(r.Context(), req); exists || err != nil {
			return brokerapi.Seek{}, err
		}
		req.Channel = ""
	}
	req.Kind = step.ReqPreviewSeek
	reply, err := s.ask(r.Context(), req)
	return brokerapi.Seek(reply.Sought), err
}

// createChannel handles POST /channel/create. The parameter "start" positions the channel,
// but only if it is new, so that a repeated request neither replays nor skips messages.
func (s *httpAPI) createChannel(r *http.Request) (any, error) {
	create, values, err := channelRequest(r, step.ReqCreateChannel)
	if err != nil {
		return nil, err
	}
	if !values.Has("start") {
		_, err = s.ask(r.Context(), create)
		return nil, err
	}
	seek := create
	seek.Kind = step.ReqSeek
	if seek.History.Position, err = positionParam(values, "start"); err != nil {
		return nil, err
	}
	exists, err := s.checkStart(r.Context(), seek)
	if err != nil {
		return nil, err
	}
	seek.History.Create = true // also if it exists, because an earlier request may not have opened it everywhere
	reply, err := s.ask(r.Context(), seek)
	if exists {
		return nil, err
	}
	return brokerapi.Seek(reply.Sought), err
}

// checkStart validates a seek without performing it, and reports whether its channel exists.
func (s *httpAPI) checkStart(ctx context.Context, seek step.Request) (exists bool, err error) {
	seek.History.DryRun = true
	_, err = s.ask(ctx, seek)
	if known, ok := errors.AsType[*httpError](err); ok && known.Code == "CHANNEL_NOT_FOUND" {
		return false, nil
	}
	return err == nil, err
}

// removeMessage returns the handler for POST /message/cancel or /message/delete.
func (s *httpAPI) removeMessage(kind step.RequestKind) handler {
	return func(r *http.Request) (any, error) {
		values, err := parameters(r)
		if err != nil {
			return nil, err
		}
		req := step.Request{Kind: kind}
		if req.Topic, err = name(values, "topic", "INVALID_ARG_TOPIC"); err != nil {
			return nil, err
		}
		var valid bool
		if req.History.Position, valid = parseMessageID(values.Get("id")); !valid {
			return nil, &httpError{http.StatusBadRequest, "INVALID_ARG_ID", "id must be a message ID of 16 hexadecimal digits, as /pub?format=json and /channel/peek show it"}
		}
		_, err = s.ask(r.Context(), req)
		return nil, err
	}
}
