package redis

import (
	"context"
	"errors"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
)

// waitAOF is the value of the setting appendfsync with which the server syncs once a second, and
// producers wait for that.
const waitAOF = "waitaof"

// These errors mean that the primary has stored a message, so they must not count as refusals.
var (
	errNoCopy    = errors.New("not all replicas acknowledged the write")
	errNotSynced = errors.New("WAITAOF did not confirm that the write is synced")
)

// acknowledgements says what clients wait for, and what a server's answers promise.
type acknowledgements struct {
	copies    int  // number of replicas that must acknowledge each send
	synced    bool // a send waits until the primary and those replicas have synced it
	finalXAck bool // the answer to XACK comes after the only copy is synced
}

func (s System) acknowledgements() acknowledgements {
	a := acknowledgements{
		synced:    s.Settings["appendfsync"] == waitAOF && s.Settings["appendonly"] == "yes",
		finalXAck: s.Settings["appendfsync"] == "always" && s.Settings["appendonly"] == "yes" && s.Size() == 1,
	}
	if s.Settings["acks"] == "all" {
		a.copies = s.Size() - 1
	}
	return a
}

// syncPolicy returns the value of the server's option appendfsync. A release without WAITAOF
// keeps the same promise by syncing every write, and so does one that is not known.
func (s System) syncPolicy(release string) string {
	switch policy := s.Settings["appendfsync"]; {
	case policy != waitAOF:
		return policy
	case release == "" || systems.Before(release, "7.2"):
		return "always"
	}
	return "everysec"
}

// await waits until the earlier writes on c count as acknowledged.
func (a acknowledgements) await(ctx context.Context, c *conn) error {
	if a.synced {
		have, err := redis.Int64s(c.do(ctx, "WAITAOF", 1, a.copies, responseTimeout.Milliseconds()))
		switch {
		case hasCode(err, "unknown command"): // see syncPolicy
		case err != nil || len(have) != 2 || have[0] < 1 || have[1] < int64(a.copies):
			return errNotSynced
		default:
			return nil
		}
	}
	if a.copies > 0 {
		have, err := redis.Int(c.doBlocking(ctx, responseTimeout, "WAIT", a.copies, responseTimeout.Milliseconds()))
		if err != nil || have < a.copies {
			return errNoCopy
		}
	}
	return nil
}
