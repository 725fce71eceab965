package platform

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

var tuneOnce sync.Once

// TuneGCForSimulation lets the heap grow by about 80 MB between collections, and a large one by a quarter, unless
// GOGC is set. A simulation makes much garbage, and a large heap is mostly its disks, which are cheap to collect.
// It also turns off memory profiling, which these runs do not need.
func TuneGCForSimulation() {
	runtime.MemProfileRate = 0
	if os.Getenv("GOGC") == "" {
		tuneOnce.Do(func() { tuneGC(struct{}{}) })
	}
}

// tuneGC sets the target of the next collection, and calls itself after that.
func tuneGC(struct{}) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercentFor(live[0].Value.Uint64()))
	runtime.AddCleanup(new([64]byte), tuneGC, struct{}{})
}

func gcPercentFor(liveBytes uint64) int {
	const headroom, least, most = 80 << 20, 25, 400
	return int(min(max(100*headroom/max(liveBytes, 1), least), most))
}
