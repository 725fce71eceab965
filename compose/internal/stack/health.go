package stack

import (
	"cmp"
	"encoding/json"
	"time"
)

// This file says when the engine would run a service's health check. The harness runs it instead,
// because the engine's checks are outside the run's clock, and can hang a container that is paused
// as one starts.

// The engine's defaults.
const (
	defaultInterval      = 30 * time.Second
	defaultStartInterval = 5 * time.Second
	defaultTimeout       = 30 * time.Second
	defaultRetries       = 3
)

// HealthCheck is the check of an image or a service. In an image's, a zero stands for the default.
type HealthCheck struct {
	Test                                          []string // CMD or CMD-SHELL, and then the command
	Interval, StartPeriod, StartInterval, Timeout time.Duration
	Retries                                       int
}

// healthKeys is the healthcheck section of a service.
type healthKeys struct {
	Test              []string
	Disable           bool
	Interval, Timeout duration
	StartPeriod       duration `json:"start_period"`
	StartInterval     duration `json:"start_interval"`
	Retries           int
}

// duration is a length of time as Compose prints it, such as 1m30s.
type duration time.Duration

func (d *duration) UnmarshalJSON(data []byte) error {
	text := "0"
	if err := json.Unmarshal(data, &text); err != nil {
		return err
	}
	parsed, err := time.ParseDuration(text)
	*d = duration(parsed)
	return err
}

// healthCheck returns the check of a service, or nil. Each value that the service leaves out is its
// image's, or else the engine's default.
func (s *Service) healthCheck(image HealthCheck) *HealthCheck {
	own := s.Healthcheck
	test := own.Test
	if len(test) == 0 {
		test = image.Test
	}
	if own.Disable || len(test) < 2 {
		return nil
	}
	return &HealthCheck{
		Test:          test,
		Interval:      cmp.Or(time.Duration(own.Interval), image.Interval, defaultInterval),
		StartPeriod:   cmp.Or(time.Duration(own.StartPeriod), image.StartPeriod),
		StartInterval: cmp.Or(time.Duration(own.StartInterval), image.StartInterval, defaultStartInterval),
		Timeout:       cmp.Or(time.Duration(own.Timeout), image.Timeout, defaultTimeout),
		Retries:       cmp.Or(own.Retries, image.Retries, defaultRetries),
	}
}

// Command returns the program that checks, with its arguments.
func (c *HealthCheck) Command() []string {
	if c.Test[0] == "CMD-SHELL" {
		return append([]string{"/bin/sh", "-c"}, c.Test[1:]...)
	}
	return c.Test[1:]
}

// PauseAt returns the time until the next check of a container that is not yet healthy. age is zero
// at the container's start, and otherwise its age at the end of a check.
func (c *HealthCheck) PauseAt(age time.Duration) time.Duration {
	if age < c.StartPeriod {
		return c.StartInterval
	}
	return c.Interval
}

// GivesUpAfter returns the greatest age at which the engine can still call a container "starting".
func (c *HealthCheck) GivesUpAfter() time.Duration {
	return c.StartPeriod + time.Duration(c.Retries+1)*(max(c.Interval, c.PauseAt(0))+c.Timeout)
}
