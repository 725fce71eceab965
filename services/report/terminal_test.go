package report

import "testing"

func TestAShortSummaryShowsTheStepOfItsHeadline(t *testing.T) {
	steps := []stepView{{Failed: true}, {}, {}, {Failed: true}}
	for i := range steps {
		steps[i].Number = i + 1
	}
	for number, wantLast := range map[int]int{4: 4, 0: 2} {
		shown := aroundFailure(steps, number)
		if last := shown[len(shown)-1].Number; last != wantLast {
			t.Errorf("for step %d, the last one shown is %d, want %d", number, last, wantLast)
		}
	}
}
