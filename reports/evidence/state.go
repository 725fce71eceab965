package evidence

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"pestle/internal/document"
	"pestle/internal/rundir"
	"pestle/systems"
)

// StateSchema is the version of broker-state.json's format.
const StateSchema = 1

// Limits on what is stored of one node's answer.
const (
	maxSummaryLines = 30
	maxSummaryBytes = 400
	maxRawBytes     = 1 << 20
)

// State is what the brokers said about themselves during a run.
type State struct {
	Schema    int        `json:"schema,omitempty"` // version of the format; set only in broker-state.json
	Snapshots []Snapshot `json:"snapshots"`        // in the order in which they were completed

	Compared    []string     `json:"compared,omitempty"`    // what had at least two current replicas at the end
	Differences []Difference `json:"differences,omitempty"` // lasting differences between those replicas

	Origin int64 `json:"-"` // the time on the history's clock from which the snapshots' times count
}

// Snapshot holds the answers of all nodes at one time.
type Snapshot struct {
	T      int64      `json:"t"`      // time in ns; on the history's clock in broker-state.json, and otherwise since the first event
	Reason string     `json:"reason"` // why the nodes were asked, as a phrase such as "at the end of the run"
	Nodes  []NodeView `json:"nodes"`
}

// NodeView is one node's answer.
type NodeView struct {
	Process string                     `json:"process"`
	Summary []string                   `json:"summary"`         // the answer, as lines of text
	Error   string                     `json:"error,omitempty"` // why the answer is missing or incomplete
	Raw     map[string]json.RawMessage `json:"raw,omitempty"`   // the complete responses, by query; only in broker-state.json

	Replicas []systems.Replica `json:"-"`
}

// NewNodeView bounds the size of a node's answer. err is the error that came with it.
func NewNodeView(process string, v systems.View, err error) NodeView {
	clip := func(text string) string {
		return strings.ToValidUTF8(strings.ReplaceAll(text[:min(len(text), maxSummaryBytes)], "\n", "; "), "")
	}
	n := NodeView{Process: process, Summary: []string{}, Raw: map[string]json.RawMessage{}, Replicas: v.Replicas}
	if err != nil {
		n.Error = clip(err.Error())
	}
	for _, line := range v.Summary[:min(len(v.Summary), maxSummaryLines)] {
		n.Summary = append(n.Summary, clip(line))
	}
	if more := len(v.Summary) - maxSummaryLines; more > 0 {
		n.Summary = append(n.Summary, fmt.Sprintf("(%d lines omitted)", more))
	}
	for query, answer := range v.Raw {
		data, err := json.Marshal(answer)
		if err != nil || len(data) > maxRawBytes/len(v.Raw) {
			data = []byte(`"omitted: the answer is too large or is not JSON"`)
		}
		n.Raw[query] = data
	}
	return n
}

// WriteState replaces broker-state.json in a run directory.
func WriteState(dir string, s State) error {
	s.Schema = StateSchema
	data, err := document.Encode(s, " ")
	if err != nil {
		return err
	}
	path := filepath.Join(dir, rundir.BrokerStateName)
	if err := os.WriteFile(path+".tmp", data, 0o644); err != nil {
		return fmt.Errorf("save the brokers' state: %w", err)
	}
	return os.Rename(path+".tmp", path)
}

// ReadState reads broker-state.json for a report: without the raw answers, and with times
// since origin. The result is nil if the run has no such file.
func ReadState(dir string, origin int64) (*State, error) {
	path := filepath.Join(dir, rundir.BrokerStateName)
	s, err := document.Read[State](path, StateSchema)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w; the report omits the brokers' state", path, err)
	}
	s.Schema, s.Origin = 0, origin
	for i := range s.Snapshots {
		s.Snapshots[i].T -= origin
		for j := range s.Snapshots[i].Nodes {
			s.Snapshots[i].Nodes[j].Raw = nil
		}
	}
	return &s, nil
}
