package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v4"
)

// knownCase is an entry of testdata/cases.yaml, which explains the fields.
type knownCase struct {
	Name, Defect, Fix, Report string
	Blame                     blame
	Miss                      string
	LossyStore                string `yaml:"lossy_store"`
	Refusal                   string
	FixSettings               []string `yaml:"fix_settings"`
	System                    string
	Programs                  []string
}

type blame struct {
	Property string
	Fault    *regexp.Regexp
}

func loadCases(dir string) ([]knownCase, error) {
	path := filepath.Join(dir, "cases.yaml")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w; run this command in the root of the checkout", err)
	}
	var list []knownCase
	if err := yaml.Load(text, &list, yaml.WithKnownFields()); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i, c := range list {
		required := []string{c.Name, c.Defect, c.Fix, c.Blame.Property}
		if slices.Contains(required, "") || c.Blame.Fault == nil {
			return nil, fmt.Errorf("%s: case %d needs name, defect, fix, blame.property and blame.fault", path, i+1)
		}
	}
	return list, nil
}

func (c knownCase) String() string { return c.Name }

// turns is the number of shares. The nightly seeds are 1,000 apart, so it must have no factor of 2 or 5.
const turns = 7

// shareOf returns the cases whose turn it is.
func shareOf(list []knownCase, turn uint) (share []knownCase) {
	for i, c := range list {
		if uint(i)%turns == turn%turns {
			share = append(share, c)
		}
	}
	return share
}
