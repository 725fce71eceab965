package beanstalkd

import (
	"context"
	"slices"

	"github.com/beanstalkd/go-beanstalk"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier. beanstalkd prints only warnings and errors,
// without a time stamp or level.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious: []string{`unexpected EOF`, `may be missing`, `errors reading`, `disabling (wal|binlog)`, `job \d+ .*(too big|invalid|bad)`, `unknown version`},
		Error:   []string{`beanstalkd: \S+\.c:\d+ in `},
	}
}

// Inspect implements systems.Inspector.
func (System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (systems.View, error) {
	views := make(chan systems.View, 1) // the callback can outlive a call that times out
	err := withConn(ctx, n, func(c *beanstalk.Conn) error {
		var v systems.View
		defer func() { views <- v }()
		tubes, err := c.ListTubes()
		if err != nil {
			return err
		}
		var wanted []string
		for _, channel := range of.Channels {
			wanted = append(wanted, tubeOf(of.Topic, channel))
		}
		if of.All {
			wanted = tubes
		}
		for _, tube := range wanted {
			if !slices.Contains(tubes, tube) {
				v.Addf("tube %s does not exist: it is empty and unused", tube)
				continue
			}
			about, err := beanstalk.NewTube(c, tube).Stats()
			if err != nil {
				return err
			}
			v.Keep("stats-tube "+tube, about)
			v.Addf("tube %s: ready %s, reserved %s, delayed %s, buried %s, watchers %s", tube,
				about["current-jobs-ready"], about["current-jobs-reserved"], about["current-jobs-delayed"], about["current-jobs-buried"], about["current-watching"])
		}
		return nil
	})
	select {
	case v := <-views:
		return v, err
	default:
		return systems.View{}, err
	}
}
