package selftest

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"pestle/checker"
	"pestle/scenarios"
)

// Ablated is the name of the scenario used for ablation experiments.
const Ablated = "everything"

// Ablation holds the detection results with one part of the harness disabled.
type Ablation struct {
	Name    string   `json:"name"`
	Results []Result `json:"results"`

	Settings []string `json:"-"` // scenario overrides that disable the part
}

// Ablations returns one Ablation for each part of the harness to disable. The first is the
// baseline, which disables nothing.
func Ablations(source string) ([]Ablation, error) {
	file, text, err := scenarios.Read(filepath.Join(source, "scenarios", Ablated+".yaml"))
	var s struct {
		Faults     []map[string]any
		Properties []string
	}
	if err == nil {
		err = yaml.Load(text, &s)
	}
	if err != nil {
		return nil, fmt.Errorf("read the faults of %s: %w", file, err)
	}
	var untriggered, plain []map[string]any
	for _, f := range s.Faults {
		after, _ := f["after"].(map[string]any)
		if after["point"] == nil {
			untriggered = append(untriggered, f)
		}
		if kind := f["kind"]; after["fault"] == nil && (kind == "kill" || kind == "partition") {
			plain = append(plain, f)
		}
	}
	faults := func(list []map[string]any) string {
		text, err := json.Marshal(list) // JSON is valid YAML
		if err != nil {
			panic(err) // cannot happen: the values were parsed from YAML
		}
		return "faults=" + string(text)
	}
	nothingHeld := slices.DeleteFunc(s.Properties, func(slug string) bool { return slug == checker.NotEarly })
	return []Ablation{
		{Name: "the unchanged scenario"},
		{Name: "no faults triggered by code points", Settings: []string{faults(untriggered)}},
		{Name: "clients only publish and finish", Settings: []string{
			"properties=[" + strings.Join(nothingHeld, ", ") + "]", "few.features=0",
			"workload.defer.share=0%", "workload.channels.1.requeue=0%", "workload.channels.1.forget=0%",
		}},
		{Name: "no limit on the faults and features of a seed", Settings: []string{"few={}"}},
		{Name: "kills and partitions only", Settings: []string{faults(plain)}},
	}, nil
}
