package sim

import (
	"bytes"
	"fmt"
	"strings"

	"pestle/broker/step"
	"pestle/history"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/network"
	"pestle/workload"
)

// This file converts the inputs and outputs of the simulated processes to Moments, the
// structured events that Options.Observe receives.

func brokerEventMoment(ev *step.Event) history.Moment {
	m := history.Moment{Code: history.MomentBrokerEvent, What: "event " + describeEvent(ev), Messages: messagesIn(ev.Data)}
	switch ev.Kind {
	case step.EvTold:
		m.Code, m.Size = history.MomentPeerReceived, len(ev.Data)
	case step.EvSynced:
		m.Code, m.Token, m.Failed = history.MomentSyncFinished, ev.Token, ev.Failed
	}
	return m
}

func brokerEffectMoment(e *step.Effect) history.Moment {
	m := history.Moment{Code: history.MomentBrokerEffect, What: "effect " + describeCoreEffect(e)}
	switch e.Kind {
	case step.FxSend:
		m.Code, m.Messages, m.Conn = history.MomentDataSent, messagesIn(e.Data), uint64(e.Conn)
	case step.FxTell:
		m.Code, m.Messages, m.Peer, m.Size = history.MomentPeerSent, messagesIn(e.Data), e.Text, len(e.Data)
	case step.FxWrite:
		m.Code, m.Messages, m.File, m.Offset = history.MomentWriteRequested, messagesIn(e.Data), e.File, e.Offset
	case step.FxSync:
		m.Code, m.Token = history.MomentSyncRequested, e.Token
	case step.FxLog:
		if e.Leads != 0 {
			m.Code, m.Group = history.MomentLeaderElected, e.Leads
		}
	}
	return m
}

func networkMoment(n *network.Notice) history.Moment {
	m := history.Moment{Code: history.MomentNetwork, What: "network " + describeNotice(n), Conn: uint64(n.Conn)}
	if n.Kind == network.Data {
		m.Code, m.Messages = history.MomentDataReceived, messagesIn(n.Data)
	}
	return m
}

func diskMoment(e *step.Effect, out *disk.Outcome) history.Moment {
	how := "completed"
	if out.Failed {
		how = "failed: " + out.Text
	}
	m := history.Moment{
		Code: history.MomentDisk, File: e.File, Offset: e.Offset, Failed: out.Failed,
		What: fmt.Sprintf("disk %s of file %d at offset %d %s", effectName(e.Kind), e.File, e.Offset, how),
	}
	if e.Kind == step.FxSync {
		m.Code = history.MomentDiskSynced
	}
	return m
}

func clientEventMoment(e *workload.Event) history.Moment {
	m := history.Moment{Code: history.MomentClientEvent, What: "event " + describeClientEvent(e)}
	switch e.Kind {
	case workload.EvAck, workload.EvFail, workload.EvUnknown:
		m.Messages = e.ID.String()
	case workload.EvDelivery:
		m.Code, m.Messages, m.Position = history.MomentDelivered, messagesIn(e.Delivery.Body), e.Delivery.Position
	}
	return m
}

func clientEffectMoment(e *workload.Effect) history.Moment {
	m := history.Moment{Code: history.MomentClientEffect}
	switch e.Kind {
	case workload.FxState:
		id, _, _ := bytes.Cut(e.Line, []byte(",")) // every state file line starts with a message id
		m.Messages = string(id)
	case workload.FxHistory:
		m = historyMoment(&e.History)
	case workload.FxSend:
		var ids []string
		for _, s := range e.Sends {
			ids = append(ids, s.ID.String())
		}
		m.Code, m.Messages = history.MomentPublishSent, strings.Join(ids, " ")
	}
	m.What = "effect " + describeClientEffect(e)
	return m
}

func historyMoment(e *history.Event) history.Moment {
	return history.Moment{Code: history.MomentHistoryLine, What: "history " + describeHistoryEvent(*e), Messages: e.ID, Position: e.Pos}
}

// harnessMoment converts a phase change or fault in the harness's history to a trace event.
func harnessMoment(e *history.Event) history.Moment {
	if e.Ev != history.Fault {
		return history.Moment{Code: history.MomentPhase, What: e.What}
	}
	m := history.Moment{Code: history.MomentFaultEffective, What: fmt.Sprintf("%s %s %d", e.What, e.Edge, e.Ref)}
	if e.Edge == history.EdgeEnded {
		m.Code = history.MomentFaultEnded
	}
	return m
}

// messagesIn returns the ids of the workload's messages in data, separated by spaces.
func messagesIn(data []byte) string {
	const mark = "PSTL\x01" // magic bytes that start every message body; see package workload
	var ids []string
	for {
		_, rest, found := bytes.Cut(data, []byte(mark))
		if !found || len(rest) == 0 {
			return strings.Join(ids, " ")
		}
		if n := int(rest[0]); len(rest) > n {
			if id, err := workload.ParseID(string(rest[1 : 1+n])); err == nil {
				ids = append(ids, id.String())
			}
		}
		data = rest
	}
}
