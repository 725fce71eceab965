package sweep

import (
	"io/fs"
	"path/filepath"

	"pestle/internal/filepoint"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
	"pestle/run/internal/sweep/fileops"
)

// reach finds out whether the broker keeps messages where a trial can take back their writes. A broker
// that keeps them outside its data directory, or in mapped memory, survives without any sync.
type reach struct {
	broker, dir string

	written, mapped map[string]bool // by the path of a file, which begins with dir
	losses          ondisk.Losses
}

func newReach(broker, dir string) *reach {
	return &reach{broker: broker, dir: dir, written: map[string]bool{}, mapped: map[string]bool{}}
}

func (r *reach) observe(c fileops.Call) {
	path := filepath.Join(r.dir, c.Path)
	switch c.Op {
	case filepoint.Write:
		r.written[path] = true
	case filepoint.Map:
		r.mapped[path] = true
	}
}

// survey searches the files for messages, unless an earlier call has found some.
func (r *reach) survey() {
	if found, _ := r.losses.Of(r.broker); found == ondisk.Messages {
		return
	}
	isTraced := func(path string, _ fs.FileInfo) bool { return r.written[path] || !r.mapped[path] }
	r.losses.Add(r.broker, ondisk.SurveySome(r.dir, isTraced))
}

// gaps returns a note if there were surveys, and none found a message.
func (r *reach) gaps() []gap.Gap {
	return r.losses.Gaps([]string{r.broker}, "let the broker store its messages in its data directory; if it writes them through mapped memory, use faults: hazards")
}
