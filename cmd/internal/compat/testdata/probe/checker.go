// This file is added to a release's package checker while its tests run. The recorder
// renames the original Observe and Verdict; these wrappers save, for each cause of a
// violation, the shortest history that showed it.
package checker

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"pestle/history"
)

const compatLongest = 5000 // events

var (
	compatLock     sync.Mutex
	compatShortest = map[string]int{}
)

func (c *Checker) Observe(e *history.Event) error {
	err := c.compatObserve(e)
	if err != nil || len(c.compatEvents) >= compatLongest {
		c.compatUnusable = true
	} else {
		c.compatEvents = append(c.compatEvents, *e)
	}
	return err
}

func (c *Checker) Verdict() Verdict {
	v := c.compatVerdict()
	compatLock.Lock()
	defer compatLock.Unlock()
	for _, p := range v.Properties {
		for _, violation := range p.Violations {
			key := p.Slug + "\n" + violation.Cause
			if n, seen := compatShortest[key]; c.compatUnusable || seen && n <= len(c.compatEvents) {
				continue
			}
			compatShortest[key] = len(c.compatEvents)
			text, err := json.Marshal(map[string]any{"Property": p.Slug, "Cause": violation.Cause, "Code": violation.Code, "FaultClass": violation.FaultClass, "Config": c.cfg, "Events": c.compatEvents})
			if err == nil {
				err = os.WriteFile(filepath.Join(os.Getenv("COMPAT_CAUSES"), fmt.Sprintf("%x.json", sha256.Sum256([]byte(key)))), text, 0o644)
			}
			if err != nil {
				panic(err)
			}
		}
	}
	return v
}
