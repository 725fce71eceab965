package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

// CheckConnection connects once to a broker of target.running, and logs in with target.auth. It
// takes a few seconds at most. The error is a setup error with the server's answer and advice.
// Rejected tells whether another attempt can help. A system that a file describes always passes.
func CheckConnection(ctx context.Context, t target.Target, n systems.Node) error {
	system, err := catalog.Open(t)
	checker, can := system.(systems.LoginChecker)
	if !can {
		return err
	}
	n.Auth = t.Auth
	err = checker.CheckLogin(ctx, n)
	failure, ok := errors.AsType[*systems.LoginError](err)
	if !ok {
		return err
	}
	failure.Cause = errors.New(strings.Join(strings.Fields(failure.Error()), " "))
	verb, advice := "reach", fmt.Sprintf("Start it, or correct target.running.%d.", n.Number-1)
	if failure.Rejected {
		kind, _ := t.Describe() // catalog.Open knows the kind
		verb, advice = "log in to", fmt.Sprintf("Check the credentials in target.auth. For %s, %s.", kind.Name, kind.Logins.Advice)
	}
	return setup.Error(setup.Target, fmt.Errorf("cannot %s %s at %s: %w", verb, n.Name, n.TCP, failure), cmp.Or(failure.Advice, advice))
}

// Rejected reports whether an error of CheckConnection is final, as for a wrong password or an
// unknown authority. Otherwise the broker is not reachable yet.
func Rejected(err error) bool {
	failure, ok := errors.AsType[*systems.LoginError](err)
	return ok && failure.Rejected
}

// AwaitConnection repeats CheckConnection until it succeeds or is rejected. It starts no attempt
// after the given time, and then returns the last error.
func AwaitConnection(ctx context.Context, t target.Target, n systems.Node, within time.Duration) error {
	err := wait.Ready(ctx, wait.Limits{Within: within}, func(ctx context.Context) error {
		return checkLogin(ctx, t, n)
	})
	return cmp.Or(ctx.Err(), err)
}

// checkLogin is CheckConnection as a wait.Check, so a rejection ends the wait.
func checkLogin(ctx context.Context, t target.Target, n systems.Node) error {
	err := CheckConnection(ctx, t, n)
	if Rejected(err) {
		return wait.Final(err)
	}
	return err
}

// loginWithin is how long a run keeps trying a broker that should be running already.
const loginWithin = 3 * time.Second
