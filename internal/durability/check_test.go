package durability

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/internal/form/formtest"
)

var update = flag.Bool("update", false, "write the generated page")

func TestAWrongOutcomeIsReported(t *testing.T) {
	appendB := Cases()[0]
	limited := Implementation{keeps: map[string]string{appendB.Name: "It has a battery."}}
	other := Initial()[Other]
	for _, c := range []struct {
		name string
		disk Implementation
		left Files
		want string
	}{
		{"B is lost", Implementation{}, Files{Log: contentA, Other: other}, "<nil>"},
		{"B is kept, as declared", limited, Files{Log: appended, Other: other}, "<nil>"},
		{"A is lost", Implementation{}, Files{Log: contentA[:page], Other: other}, "A must survive"},
		{"another file is lost", Implementation{}, Files{Log: contentA}, "does not touch"},
		{"B is never lost", Implementation{}, Files{Log: appended, Other: other}, "declare the limit"},
		{"the limit is outdated", limited, Files{Log: contentA, Other: other}, "remove the declared limit"},
	} {
		got := fmt.Sprint(c.disk.judge(appendB, 1, func(uint64) Files { return c.left }))
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestEveryLimitNamesACaseWithSomethingToLose(t *testing.T) {
	for _, i := range Implementations() {
		for name := range i.keeps {
			if !slices.ContainsFunc(Cases(), func(c Case) bool { return c.Name == name && c.atRisk.holds != nil }) {
				t.Errorf("%s: there is no such case as %q", i.name, name)
			}
		}
	}
}

// table returns the cases with each implementation's result, and the numbered limits.
func table() string {
	var reasons []string
	cite := func(result, reason string) string {
		if !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
		return fmt.Sprintf("%s (%d)", result, slices.Index(reasons, reason)+1)
	}
	text := "\n| program | must survive | may be lost |"
	for _, i := range Implementations() {
		text += " " + i.name + " |"
	}
	text += "\n|" + strings.Repeat("---|", 3+len(Implementations())) + "\n"
	for _, c := range Cases() {
		cells := []string{c.Name, c.survives.what, cmp.Or(c.atRisk.what, "nothing")}
		for _, i := range Implementations() {
			switch {
			case i.whyNotRun(c) != "":
				cells = append(cells, cite("not run", i.whyNotRun(c)))
			case c.Name == i.byChance:
				cells = append(cells, cite("**rarely lost**", i.keeps[c.Name]))
			case i.keeps[c.Name] != "":
				cells = append(cells, cite("**never lost**", i.keeps[c.Name]))
			default:
				cells = append(cells, "yes")
			}
		}
		text += "| " + strings.Join(cells, " | ") + " |\n"
	}
	text += "\n"
	for n, reason := range reasons {
		text += fmt.Sprintf("%d. %s\n", n+1, reason)
	}
	return text
}

func TestGeneratedPowerLossPage(t *testing.T) {
	formtest.Same(t, *update, "../../docs/reference/faults.md", func(old []byte) []byte {
		return formtest.Fill(t, old, "disks", []byte(table()+"\n"))
	})
}
