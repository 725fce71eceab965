package fleet

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// repeatStatusEvery is the interval at which a step before the first run says that it goes on.
const repeatStatusEvery = 25 * time.Second

// repeatStatus returns a function that passes a line on to show, which may be nil. Until stop is
// called, it repeats the latest line that is no note, so that a long step does not look like a hang.
func repeatStatus(show func(string), every time.Duration) (status func(string), stop func()) {
	var (
		mu    sync.Mutex
		timer *time.Timer
	)
	stop = func() {
		mu.Lock()
		defer mu.Unlock()
		if timer != nil {
			timer.Stop()
		}
		timer = nil
	}
	status = func(text string) {
		if show == nil {
			return
		}
		stop()
		mu.Lock()
		defer mu.Unlock()
		show(text)
		if strings.HasPrefix(text, "note: ") {
			return
		}
		began := time.Now()
		timer = time.AfterFunc(every, func() {
			mu.Lock()
			defer mu.Unlock()
			if timer != nil {
				show(fmt.Sprintf("still %s, after %.0f s", text, time.Since(began).Seconds()))
				timer.Reset(every)
			}
		})
	}
	return status, stop
}
