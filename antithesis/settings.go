package antithesis

import (
	"fmt"
	"net"
	"strings"
	"time"

	"pestle/run/quiet"
)

// The environment variables that FromEnvironment reads.
const (
	VariableTCP   = "PESTLE_NSQD_TCP"
	VariableHTTP  = "PESTLE_NSQD_HTTP"
	VariableState = "PESTLE_STATE"
	VariableDrain = "PESTLE_DRAIN_WITHIN"
)

// Settings configures the commands: the brokers' addresses, the shared directory and the
// drain timeout.
type Settings struct {
	TCP     []string      // host:port of each broker's NSQ protocol, broker-1 first
	HTTP    []string      // host:port of each broker's HTTP interface, in the same order
	State   string        // directory shared by all commands
	Drain   time.Duration // timeout for consuming all messages once faults have stopped; half of it bounds each check of progress
	Release string        // Pestle's version, recorded with the assertions

	StopFaults string // path of the platform's command that stops faults; "" outside the platform
}

// FromEnvironment reads the settings from environment variables through get. The defaults
// describe a single broker on this machine.
func FromEnvironment(get func(string) string) (Settings, error) {
	s := Settings{
		TCP:   list(get(VariableTCP), "127.0.0.1:4150"),
		HTTP:  list(get(VariableHTTP), "127.0.0.1:4151"),
		State: get(VariableState),
		Drain: 2 * time.Minute,

		StopFaults: get(quiet.Variable),
	}
	if s.State == "" {
		s.State = "/run/pestle"
	}
	if text := get(VariableDrain); text != "" {
		var err error
		if s.Drain, err = time.ParseDuration(text); err != nil || s.Drain < time.Second {
			return Settings{}, fmt.Errorf("%s is %.40q: must be a duration of at least 1s, such as 2m", VariableDrain, text)
		}
	}
	for variable, addresses := range map[string][]string{VariableTCP: s.TCP, VariableHTTP: s.HTTP} {
		for _, address := range addresses {
			if _, _, err := net.SplitHostPort(address); err != nil {
				return Settings{}, fmt.Errorf("%s: %w; must be a comma-separated list of host:port", variable, err)
			}
		}
	}
	if len(s.TCP) != len(s.HTTP) {
		return Settings{}, fmt.Errorf("%s and %s must list the same number of brokers, but they list %d and %d", VariableTCP, VariableHTTP, len(s.TCP), len(s.HTTP))
	}
	return s, nil
}

func list(text, other string) []string {
	if text == "" {
		text = other
	}
	return strings.Split(text, ",")
}
