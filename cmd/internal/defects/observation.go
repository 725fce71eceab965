package main

import (
	"errors"
	"slices"

	"pestle/cmd/internal/cases"
)

// Pestle's exit codes.
const exitPass, exitFail, exitInconclusive = 0, 1, 3

// observation is what Pestle has said about a broker.
type observation struct {
	RunsCode int             `json:"runs_code"` // the exit code of the campaign
	GateCode int             `json:"gate_code"`
	Violated []string        `json:"violated,omitempty"` // properties
	Tested   map[string]bool `json:"tested,omitempty"`   // for each hazard that the gate lists
	Limited  []string        `json:"limited,omitempty"`  // the hazards that no seed can test
	Gaps     []string        `json:"gaps,omitempty"`     // what else the gate names as not tested
}

type hazardList []struct {
	Name   string
	Tested bool
	Limit  string
	Needs  string
}

func (o *observation) addHazards(list hazardList) {
	for _, h := range list {
		o.Tested[h.Name] = h.Tested
		needsMoreThanSeeds := h.Limit != "" || h.Needs != "" && h.Needs != "seeds"
		if needsMoreThanSeeds && !h.Tested {
			o.Limited = append(o.Limited, h.Name)
		}
	}
}

// readDecision reads a campaign.json and its gate.json.
func readDecision(campaignFile, gateFile string) (observation, error) {
	var campaign struct {
		Code     int `json:"exit_code"`
		Findings []struct{ Property string }
	}
	var gate struct {
		Code    int `json:"exit_code"`
		Hazards []struct{ Hazards hazardList }
		Tested  []struct {
			Subject struct {
				Gaps []struct{ Name string } `json:"not_tested"`
			}
		}
	}
	if err := errors.Join(cases.ReadJSON(campaignFile, &campaign), cases.ReadJSON(gateFile, &gate)); err != nil {
		return observation{}, err
	}
	o := observation{RunsCode: campaign.Code, GateCode: gate.Code, Tested: map[string]bool{}}
	for _, f := range campaign.Findings {
		o.Violated = append(o.Violated, f.Property)
	}
	o.Violated = slices.Compact(slices.Sorted(slices.Values(o.Violated)))
	for _, target := range gate.Hazards {
		o.addHazards(target.Hazards)
	}
	for _, tested := range gate.Tested {
		for _, gap := range tested.Subject.Gaps {
			o.Gaps = append(o.Gaps, gap.Name)
		}
	}
	return o, nil
}

// readVerdict reads the verdict.json of the Antithesis template, which stands in for a gate.
func readVerdict(file string) (observation, error) {
	var verdict struct {
		Code       int `json:"exit_code"`
		Properties []struct{ Slug, Status string }
		Hazards    hazardList
	}
	if err := cases.ReadJSON(file, &verdict); err != nil {
		return observation{}, err
	}
	o := observation{RunsCode: verdict.Code, GateCode: verdict.Code, Tested: map[string]bool{}}
	for _, p := range verdict.Properties {
		if p.Status == "fail" {
			o.Violated = append(o.Violated, p.Slug)
		}
	}
	o.addHazards(verdict.Hazards)
	return o, nil
}
