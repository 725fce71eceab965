package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"time"

	"pestle/internal/rundir"
	"pestle/run"
)

// This file finds out when an instance of an application is ready.

const (
	connectWithin = 3 * time.Second  // limit of one check of a port or a URL
	commandWithin = 20 * time.Second // limit of one check by a command
)

// readinessCheck returns nil if an instance is ready, and otherwise the reason.
type readinessCheck func(context.Context) error

// launchInstance starts an instance, and tells the state machine when it is ready. If the first
// start does not get that far, the application is set up wrongly, and the run ends.
func (l *runner) launchInstance(name string) {
	s, log := l.scope(l.instance(name)), rundir.Log(l.Dir, name)
	check := l.readinessCheck(s, name, log)
	if l.check(l.Host.Start(name)); check == nil {
		l.enqueue(run.Event{Kind: run.Ready, Process: name})
		return
	}
	first, within := l.incarnations[name] == 1, time.Duration(math.MaxInt64)
	if first && s.service.Ready != nil {
		within = time.Duration(s.service.Ready.Within)
	} else if first {
		within = projectReadyWithin
	}
	running, cancel := context.WithCancel(l.ctx)
	l.probing[name] = cancel // an exit calls it
	go func() {
		err := check.await(running, within)
		l.post(func() {
			problem := "exited before it was ready"
			if running.Err() == nil {
				if err == nil {
					l.enqueue(run.Event{Kind: run.Ready, Process: name})
					return
				}
				problem = fmt.Sprintf("was not ready after %v (ready.within): %v", within, err)
			}
			if first {
				words, _ := l.Host.LastWords(name)
				l.check(fmt.Errorf("%s %s; its log, %s, ends: %s", name, problem, log, words))
			}
		})
	}()
}

// await repeats the check until it passes, the time is up or ctx is done, and returns its last
// result.
func (check readinessCheck) await(ctx context.Context, within time.Duration) error {
	for began := time.Now(); ; {
		err := check(ctx)
		if err == nil || time.Since(began) >= within {
			return err
		}
		select {
		case <-time.After(min(max(time.Since(began)/probePauseShare, minProbePause), maxProbePause)):
		case <-ctx.Done():
			return err
		}
	}
}

// readinessCheck returns the check for the instance's next start, or nil if it has none.
func (l *runner) readinessCheck(s scope, name, log string) readinessCheck {
	switch ready := s.service.Ready; {
	case ready == nil && l.project() != nil:
		return func(ctx context.Context) error { return l.project().Healthy(ctx, name) }
	case ready == nil:
		return nil
	case ready.Port != "":
		return portCheck(s.expand(ready.Port))
	case ready.HTTP != "":
		return httpCheck(s.expand(ready.HTTP))
	case ready.Log != "":
		return logCheck(log, s.expand(ready.Log), l.project() != nil && l.incarnations[name] == 1)
	}
	command := s.command(s.service.Ready.Command)
	return func(ctx context.Context) error {
		_, err := l.runToEnd(ctx, name, command, commandWithin)
		return err
	}
}

func portCheck(address string) readinessCheck {
	return func(ctx context.Context) error {
		conn, err := (&net.Dialer{Timeout: connectWithin}).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	}
}

func httpCheck(url string) readinessCheck {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, connectWithin)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		_, _ = io.Copy(io.Discard, response.Body) // spares the service a broken pipe
		if response.StatusCode >= http.StatusBadRequest {
			return errors.New(url + " answered " + response.Status)
		}
		return nil
	}
}

// logCheck looks for a text in what is added to a log from now on, or in the whole log.
func logCheck(path, text string, whole bool) readinessCheck {
	var from int64
	if info, err := os.Stat(path); err == nil && !whole {
		from = info.Size()
	}
	return func(context.Context) error {
		log, err := os.Open(path)
		if err != nil {
			return err
		}
		defer log.Close()
		added, err := io.ReadAll(io.NewSectionReader(log, from, maxListing))
		if err != nil || bytes.Contains(added, []byte(text)) {
			return err
		}
		from += int64(max(0, len(added)-len(text))) // the text may be half written
		return fmt.Errorf("it has not logged %q", text)
	}
}
