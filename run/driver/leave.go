package driver

import (
	"context"
	"errors"
	"fmt"

	"pestle/internal/wait"
	"pestle/systems"
)

// leaveExistingTopic deletes the run's channels from target.existing_topic. It runs after the
// consumers have exited, because they would create them again.
func (l *runner) leaveExistingTopic() error {
	leaver, can := l.system.(systems.Leaver)
	if !can || l.Plan.Target.ExistingTopic == "" {
		return nil
	}
	var errs []error
	for _, channel := range l.Plan.Workload.Channels() {
		var err error
		for _, n := range l.nodes {
			ctx, cancel := wait.WithTimeout(context.Background(), findWithin)
			err = leaver.Leave(ctx, n, l.Plan.Workload.Topic, channel)
			if cancel(); err == nil {
				break
			}
		}
		if err != nil && l.version != "" { // without a version, the run has already failed to create its channels
			errs = append(errs, fmt.Errorf("%w; remove it by hand", err))
		}
	}
	return errors.Join(errs...)
}
