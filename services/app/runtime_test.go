package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/internal/processgroup"
	"pestle/internal/secret"
	"pestle/services"
)

// fakeProject is a project in which every command prints a secret and fails.
type fakeProject struct {
	Host
	Project
	failure error
}

func (fakeProject) Exec(_ context.Context, _ string, _ processgroup.Invocation, stdout, _ io.Writer) error {
	fmt.Fprintln(stdout, "wrong\npassword hunter2")
	return errors.New("exit status 3")
}

func (p fakeProject) Failure() error { return p.failure }

func TestAFailedCommandIsQuoted(t *testing.T) {
	command := processgroup.Invocation{Args: []string{"sh", "-c", "echo rows; echo no table for hunter2 >&2; exit 3"}}
	secrets := secret.NewHider([]secret.Known{{Value: "hunter2"}}, "")
	for host, want := range map[Host]string{
		nil:           "failed: exit status 3: no table for REDACTED",
		fakeProject{}: "failed: exit status 3: wrong password REDACTED",
	} {
		_, err := outputOf(t.Context(), RuntimeOf(services.Plan{}, host, secrets), "application-1", command, time.Hour)
		if !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("with %T: got %v, want the ending %q", host, err, want)
		}
	}
}

func TestWaitForABrokerThatStaysAway(t *testing.T) {
	broken := errors.New("the service db keeps exiting")
	for name, c := range map[string]struct {
		host Host
		want error
		took time.Duration
	}{
		"on this machine":     {nil, nil, 0},
		"in a project":        {fakeProject{}, nil, brokerWithin},
		"in a failed project": {fakeProject{failure: broken}, broken, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := RuntimeOf(services.Plan{}, c.host, nil).AwaitBroker(t.Context(), func(context.Context) error { return io.EOF })
			if !errors.Is(err, c.want) {
				t.Errorf("%s: got %v, want %v", name, err, c.want)
			}
			if took := time.Since(began); took != c.took {
				t.Errorf("%s: took %v, want %v", name, took, c.took)
			}
		})
	}
}
