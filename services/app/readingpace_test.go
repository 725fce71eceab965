package app

import (
	"testing"
	"time"

	"pestle/services"
)

func TestATopicOfEffectsIsCheckedRarelyUntilAQuietWaitEnds(t *testing.T) {
	for name, end := range map[string]func(*App){
		"a sign of work":      (*App).keepExact,
		"the end of the wait": func(a *App) { a.allowCoarse(false) },
	} {
		a := &App{spec: &services.Application{}}
		a.Plan.Standard = &services.Standard{Time: services.TimeSkipped}
		a.reading.stirred = make(chan struct{}, 1)
		a.clock = clock{coarse: true, exactTime: time.Hour, exactUntil: time.Now().Add(-time.Minute)}
		if pause := a.nextPause(0, false); pause < time.Minute {
			t.Errorf("the pause after a quiet minute is %v", pause)
		}
		end(a)
		if len(a.reading.stirred) == 0 {
			t.Errorf("%s does not end the pause", name)
		}
		if pause := a.nextPause(0, false); pause != readEffectsEvery {
			t.Errorf("the pause after %s is %v", name, pause)
		}
	}
}
