package catalog_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/form/formtest"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

var update = flag.Bool("update", false, "rewrite docs/reference/systems.md")

// The part of docs/reference/systems.md between its two markers is generated from the catalog.
func TestGeneratedSystemsPage(t *testing.T) {
	const begin, end = "<!-- systems: begin -->\n", "<!-- systems: end -->\n"
	var page strings.Builder
	writeOverview(&page)
	for _, k := range target.Kinds() {
		writeSystem(t, &page, k)
	}
	formtest.Same(t, *update, "../../docs/reference/systems.md", func(old []byte) []byte {
		before, rest, _ := strings.Cut(string(old), begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			t.Fatalf("the page must contain the lines %q and %q", begin, end)
		}
		return []byte(before + begin + page.String() + "\n" + end + after)
	})
}

func writeOverview(page *strings.Builder) {
	page.WriteString("\n| `target.kind` | system | `target.nodes` | worlds | general scenario |\n|---|---|---|---|---|\n")
	for _, k := range target.Kinds() {
		var sizes, worlds []string
		for _, n := range k.Nodes {
			sizes = append(sizes, strconv.Itoa(n))
		}
		plan := scenarios.Plan{Target: target.Target{Kind: k.Name}.Complete()}
		for _, world := range []string{scenarios.WorldSim, scenarios.WorldProcess, scenarios.WorldDocker} {
			if plan.RunsIn(world) == nil {
				worlds = append(worlds, world)
			}
		}
		general := "none"
		if k.Own {
			general = "`everything`"
		} else if slices.Contains(scenarios.Names(), "targets/"+k.Name) {
			general = "`targets/" + k.Name + "`"
		}
		fmt.Fprintf(page, "| [`%s`](#%[1]s) | %s | %s | %s | %s |\n", k.Name, k.About, strings.Join(sizes, ", "), codeList(worlds), general)
	}
}

func writeSystem(t *testing.T, page *strings.Builder, k target.Kind) {
	if k.Model == "" || k.Installation == "" {
		t.Errorf("%s must describe its Model and its Installation in package target", k.Name)
	}
	fmt.Fprintf(page, "\n## %s\n\n%s\n\n**Installation and versions.** %s\n", k.Name, k.Model, k.Installation)
	if len(k.Clients) > 0 {
		fmt.Fprintf(page, "\n**Other clients** (`workload.client`): %s.\n", codeList(k.Clients))
	}
	builtIn := slices.DeleteFunc(scenarios.Names(), func(name string) bool {
		if !strings.HasPrefix(name, "targets/") {
			return true
		}
		s, err := scenarios.Load(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		return k.Own || s.Target.Kind != k.Name
	})
	if len(builtIn) > 0 {
		fmt.Fprintf(page, "\n**Built-in scenarios:** %s.\n", codeList(builtIn))
	}
	writeSettings(page, k)
	writeActions(page, k)
	writeGuarantees(t, page, k)
}

func writeActions(page *strings.Builder, k target.Kind) {
	if len(k.Actions) > 0 {
		page.WriteString("\n| action of the [`admin`](faults.md#admin) fault | effect | `value` |\n|---|---|---|\n")
	}
	for _, a := range k.Actions {
		fmt.Fprintf(page, "| `%s` | %s | %s |\n", a.Name, a.About, a.Value)
	}
}

// onlyIfInstalled ends the description of several settings. The page marks them instead.
const onlyIfInstalled = "; plans for an image, a configuration file, a Compose project or an existing cluster leave this setting out"

func writeSettings(page *strings.Builder, k target.Kind) {
	if len(k.Settings) == 0 {
		return
	}
	page.WriteString("\n| setting | values (default first) | meaning |\n|---|---|---|\n")
	for _, s := range k.Settings {
		values, mark := codeList(s.Choices), ""
		if len(s.Choices) == 0 {
			values = fmt.Sprintf("%d to %d", s.Least, s.Most)
		}
		if s.AtStart {
			mark = " †"
		}
		about, needsInstallation := strings.CutSuffix(s.About, onlyIfInstalled)
		if needsInstallation {
			mark += " ‡"
		}
		fmt.Fprintf(page, "| `%s`%s | %s | %s |\n", s.Name, mark, values, about)
	}
}

// writeGuarantees writes the table of a system's guarantees. It lists those of the default
// configuration first. Then it lists what changes with another cluster size, durability
// mode or setting.
func writeGuarantees(t *testing.T, page *strings.Builder, k target.Kind) {
	defaults := guaranteesOf(t, target.Target{Kind: k.Name})
	page.WriteString("\n| guarantee | configuration | what is promised |\n|---|---|---|\n")
	variants := map[string]target.Target{}
	for _, n := range k.Nodes[1:] {
		variants[fmt.Sprintf("nodes: %d", n)] = target.Target{Kind: k.Name, Nodes: n}
	}
	for _, mode := range k.Durability {
		variants["durability: "+mode] = target.Target{Kind: k.Name, Durability: mode}
	}
	for _, s := range k.Settings {
		for _, choice := range s.Choices {
			variants[s.Name+": "+choice] = target.Target{Kind: k.Name, Settings: map[string]string{s.Name: choice}}
		}
	}
	rows := map[string][]string{}
	for name, promise := range defaults {
		rows[name] = []string{"any | " + promise}
	}
	for _, variant := range slices.Sorted(maps.Keys(variants)) {
		changed := guaranteesOf(t, variants[variant])
		for name := range defaults {
			if changed[name] == "" {
				changed[name] = "Promised."
			}
		}
		for name, promise := range changed {
			if promise == defaults[name] {
				continue
			}
			if len(rows[name]) > 0 {
				rows[name][0] = strings.Replace(rows[name][0], "any | ", "default | ", 1)
			}
			rows[name] = addVariant(rows[name], variant, promise)
		}
	}
	// The general guarantees come first, then the properties, whose names are in backquotes.
	names := slices.SortedFunc(maps.Keys(rows), func(a, b string) int {
		return strings.Compare(strings.ReplaceAll(a, "`", "~"), strings.ReplaceAll(b, "`", "~"))
	})
	// The page's introduction has these.
	usual := map[string]string{"order": "any | Within a partition.", "retention": "any | No."}
	for _, name := range names {
		if rows[name][0] == usual[name] {
			continue
		}
		for _, row := range rows[name] {
			fmt.Fprintf(page, "| %s | %s |\n", name, row)
		}
	}
}

// addVariant adds a configuration to the row that has its promise, or else as a new row.
func addVariant(rows []string, variant, promise string) []string {
	for i, row := range rows {
		if variants, isSame := strings.CutSuffix(row, " | "+promise); isSame {
			rows[i] = variants + ", `" + variant + "` | " + promise
			return rows
		}
	}
	return append(rows, "`"+variant+"` | "+promise)
}

// guaranteesOf describes a target's systems.Promises, by the name of each guarantee.
func guaranteesOf(t *testing.T, tested target.Target) map[string]string {
	system, err := catalog.Open(tested.Complete())
	if err != nil {
		t.Fatal(err)
	}
	p := system.Promises()
	_, retains := system.(systems.Keeper)
	yesNo := map[bool]string{true: "Yes.", false: "No."}
	order := map[checker.Order]string{
		checker.OrderNone:        "None.",
		checker.OrderPartition:   "Within a partition.",
		checker.OrderUndisturbed: "Within a partition, except for messages in transit to a consumer that disconnects.",
	}[p.Order]
	if order == "" {
		t.Fatalf("%s promises the order %q, which this page cannot describe", tested.Kind, p.Order)
	}
	guarantees := map[string]string{"order": order, "retention": yesNo[retains]}
	if p.Available {
		guarantees["availability"] = yesNo[true]
	}
	if tested.Kind == target.Kinds()[0].Name || p.AtomicBatches || p.UniquePositions {
		guarantees["atomic batches"], guarantees["unique positions"] = yesNo[p.AtomicBatches], yesNo[p.UniquePositions]
	}
	for property, why := range p.Not {
		guarantees["`"+property+"`"] = "Not promised: " + why + "."
	}
	if p.ReplicatesCounts {
		guarantees["`"+checker.AttemptsTruthful+"`"] = "Only that the count rises after a failover: " + p.Not[checker.AttemptsTruthful] + "."
	}
	return guarantees
}

func codeList(words []string) string { return "`" + strings.Join(words, "`, `") + "`" }
