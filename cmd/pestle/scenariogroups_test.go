package main

import (
	"math"
	"strings"
	"testing"
)

func TestScenariosInATerminal(t *testing.T) {
	list, err := listScenarios("")
	if err != nil {
		t.Fatal(err)
	}
	render := func(all bool, width int) string {
		var out strings.Builder
		writeScenarioGroups(&out, list, all, width)
		return out.String()
	}

	short := render(false, 80)
	checkFits(t, short, 80, 23)
	if first, _, _ := strings.Cut(short, "\n\n"); !strings.Contains(first, "\n  hazards ") {
		t.Errorf("the first group lacks hazards:\n%s", first)
	}
	if !strings.Contains(short, "pestle scenarios --all") {
		t.Errorf("the short list does not say where the others are:\n%s", short)
	}

	for _, width := range []int{40, 60, 80, 200} {
		checkFits(t, render(false, width), width, math.MaxInt)
		checkFits(t, render(true, width), width, math.MaxInt)
	}

	words := " " + strings.Join(strings.Fields(render(true, 80)), " ")
	for _, s := range list {
		if n := strings.Count(words, " "+s.Name+" "+s.About); n != 1 {
			t.Errorf("the full list has %s with its description %d times", s.Name, n)
		}
	}
}
