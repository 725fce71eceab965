package beanstalkd

import (
	"context"
	"errors"

	"github.com/beanstalkd/go-beanstalk"

	"pestle/systems"
	"pestle/systems/internal/deadletter"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	err = withConn(ctx, n, func(c *beanstalk.Conn) error {
		tubes, err := c.ListTubes()
		if err != nil {
			return err
		}
		search := deadletter.Search{Place: "the tube %.120q of beanstalkd", IDsIn: idsIn}
		found, err = search.In(tubes, func(tube string) ([]string, error) { return peekUnattended(c, tube) })
		return err
	})
	return found, err
}

// peekUnattended returns the ready jobs of a tube that nobody watches. They go back to the tube when the
// connection closes.
func peekUnattended(c *beanstalk.Conn, tube string) (bodies []string, err error) {
	about, err := beanstalk.NewTube(c, tube).Stats()
	if err != nil || about["current-watching"] != "0" {
		return nil, err
	}
	for range deadletter.MostMessages {
		_, body, err := beanstalk.NewTubeSet(c, tube).Reserve(0)
		if errors.Is(err, beanstalk.ErrTimeout) {
			break
		}
		if err != nil {
			return bodies, err
		}
		bodies = append(bodies, string(body))
	}
	return bodies, nil
}
