package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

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
	var cases []knownCase
	if err := yaml.Load(text, &cases, yaml.WithKnownFields()); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i, c := range cases {
		required := []string{c.Name, c.Defect, c.Fix, c.Blame.Property}
		if slices.Contains(required, "") || c.Blame.Fault == nil {
			return nil, fmt.Errorf("%s: case %d needs name, defect, fix, blame.property and blame.fault", path, i+1)
		}
	}
	return cases, nil
}

func namesOf(cases []knownCase) (names []string) {
	for _, c := range cases {
		names = append(names, c.Name)
	}
	return names
}

// named returns the cases with the given names, or all if there are no names.
func named(cases []knownCase, names []string) ([]knownCase, error) {
	if len(names) == 0 {
		return cases, nil
	}
	known := namesOf(cases)
	var chosen []knownCase
	for _, name := range names {
		at := slices.Index(known, name)
		if at < 0 {
			return nil, fmt.Errorf("there is no case %q; choose from %s", name, strings.Join(known, ", "))
		}
		chosen = append(chosen, cases[at])
	}
	return chosen, nil
}

// turns is the number of shares. The nightly seeds are 1,000 apart, so it must have no factor of 2 or 5.
const turns = 7

// shareOf returns the cases whose turn it is.
func shareOf(cases []knownCase, turn uint) (share []knownCase) {
	for i, c := range cases {
		if uint(i)%turns == turn%turns {
			share = append(share, c)
		}
	}
	return share
}
