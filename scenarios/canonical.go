//det:ring0

package scenarios

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
)

// MaxPlan is the maximum size of a plan file, in bytes.
const MaxPlan = 16 << 20

// maxPlanObjects is the maximum number of JSON objects in a plan. An empty one takes 3 bytes in the file, and
// hundreds in memory.
const maxPlanObjects = 100_000

// Canonical returns the canonical encoding of the plan: JSON on one line, with sorted keys,
// integers only, minimal escaping and a final newline. Equal plans have equal encodings.
func (p Plan) Canonical() []byte {
	p.Phases.Quiet = orEmpty(p.Phases.Quiet)
	p.Faults = orEmpty(p.Faults)
	p.Properties = orEmpty(p.Properties)
	p.Claims = orEmpty(p.Claims)
	// encoding/json writes structs in field order and maps in key order, so a round trip
	// through a map sorts the keys at every level.
	typed, err := json.Marshal(p)
	if err != nil {
		panic(fmt.Sprintf("scenarios: encode plan: %v", err)) // integers, strings and lists: cannot fail
	}
	var untyped map[string]any
	d := json.NewDecoder(bytes.NewReader(typed))
	d.UseNumber() // a 64-bit number must not go through a float
	if err := d.Decode(&untyped); err != nil {
		panic(fmt.Sprintf("scenarios: decode own plan: %v", err))
	}
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	if err := e.Encode(untyped); err != nil {
		panic(fmt.Sprintf("scenarios: encode plan: %v", err))
	}
	return out.Bytes()
}

// orEmpty replaces a nil list with an empty one, so that both encode the same way.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// Hash returns the hex SHA-256 of the plan's canonical encoding, as sha256sum prints it for
// plan.json. It ignores the per-run topic suffix that Plan.Apart adds, and the directory of a
// client program.
func (p Plan) Hash() string {
	sum := sha256.Sum256(p.withoutRunSuffix().withoutTwin().withoutClientDir().Canonical())
	return hex.EncodeToString(sum[:])
}

// ShortHash returns the first 16 digits of Hash, for display.
func (p Plan) ShortHash() string { return p.Hash()[:16] }

// ParsePlan decodes and validates a plan. Whitespace and key order do not matter. Errors do
// not name the file; the caller adds it.
func ParsePlan(data []byte) (Plan, error) {
	if len(data) > MaxPlan {
		return Plan{}, fmt.Errorf("the plan has %d bytes; at most %d are allowed", len(data), MaxPlan)
	}
	if objects := bytes.Count(data, []byte("{")); objects > maxPlanObjects {
		return Plan{}, fmt.Errorf("the plan has %d objects; at most %d are allowed", objects, maxPlanObjects)
	}
	var version struct {
		Schema int `json:"schema"`
	}
	if err := json.Unmarshal(data, &version); err != nil {
		return Plan{}, fmt.Errorf("plan: %w", err)
	}
	if version.Schema != PlanSchema {
		return Plan{}, fmt.Errorf("the plan has schema version %d, but this binary reads version %d; create the plan again with pestle plan", version.Schema, PlanSchema)
	}
	var p Plan
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil {
		return Plan{}, fmt.Errorf("plan: %w", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Plan{}, fmt.Errorf("plan: more than one JSON value")
	}
	p.markRedeclared()
	if err := p.Validate(); err != nil {
		return Plan{}, fmt.Errorf("plan: %w", err)
	}
	return p, nil
}

func (p *Plan) markRedeclared() {
	p.Target.Redeclared = p.Workload.demands().HasService || p.Workload.Program != nil
}
