package flagsource

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"pestle/internal/form"
)

const (
	prefix = "PESTLE_"

	// ignoreVariable turns off all other variables if it is not empty. The harness sets it,
	// so that a broker under test has only the settings of its scenario.
	ignoreVariable = prefix + "IGNORE_ENVIRONMENT"

	// hostVariable names the host of the listen addresses that nothing sets. The container image
	// sets it. A variable for each address would override a file, and give all servers one port.
	hostVariable = prefix + "DEFAULT_HOST"
)

var (
	// otherVariable matches the variables of Pestle's other commands, scripts and tests.
	otherVariable = regexp.MustCompile(`^PESTLE_(TOKEN|TOKEN_FILE|COMPOSE|STATE|DRAIN_WITHIN|QUIET_DIR|PROCESS_TREE|VERSION|REF|REPOSITORY|CHECKOUT|MAINTAINER|(NSQD|SIM|TEST)_.*)=`)

	// linkVariable matches the variables that Kubernetes and Docker links inject for a
	// service whose name starts with pestle. Some have the name of a flag: a service
	// pestle-broadcast-tcp yields PESTLE_BROADCAST_TCP_PORT=tcp://10.0.0.1:4150.
	linkVariable = regexp.MustCompile(`^PESTLE_(\w+_)?(SERVICE_HOST=|SERVICE_PORT(_\w+)?=|PORT_\d+_(TCP|UDP|SCTP)\w*=|PORT=(tcp|udp|sctp)://|NAME=/)`)
)

// loadEnvironment sets flags from variables, and returns the problems. An unknown variable
// is only a warning, because a process inherits variables that were not meant for it.
func (s *Settings) loadEnvironment(environment []string) (problems []error) {
	if slices.ContainsFunc(environment, func(v string) bool { return strings.HasPrefix(v, ignoreVariable+"=") && v != ignoreVariable+"=" }) {
		return nil
	}
	for _, variable := range slices.Sorted(slices.Values(environment)) {
		name, value, _ := strings.Cut(variable, "=")
		key, ours := strings.CutPrefix(name, prefix)
		value = strings.TrimSpace(value) // such as the CR of an environment file written on Windows
		if !ours || value == "" || otherVariable.MatchString(variable) || linkVariable.MatchString(variable) {
			continue
		}
		flag := s.byKey[strings.ToLower(key)]
		switch {
		case name == hostVariable:
			problems = append(problems, s.setDefaultHost(value))
		case flag == nil:
			s.Warnings = append(s.Warnings, fmt.Sprintf("the environment variable %s is not a setting and has no effect%s", name, form.DidYouMean(name, s.variables())))
		case flag.Annotations[commandLineOnly] != nil:
			s.Warnings = append(s.Warnings, fmt.Sprintf("the environment variable %s has no effect; give --%s on the command line", name, flag.Name))
		case s.origins[flag.Name] == CommandLine:
		case s.origins[flag.Name] != "":
			problems = append(problems, fmt.Errorf("the environment variables %s and %s both set --%s; unset one of them", s.origins[flag.Name], name, flag.Name))
		default:
			values := []string{value}
			if isList(flag) {
				values = splitList(value)
			}
			if err := s.set(flag, values, name); err != nil {
				problems = append(problems, fmt.Errorf("the environment variable %s %w", name, err))
			}
		}
	}
	return problems
}

// setDefaultHost changes the host of the listen addresses that are not set. They still count as not set.
func (s *Settings) setDefaultHost(host string) (err error) {
	if _, notIP := netip.ParseAddr(host); notIP != nil {
		return fmt.Errorf("the environment variable %s is %.80q; it must be an IP address without a port, such as 0.0.0.0", hostVariable, host)
	}
	s.flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Annotations[listenAddress] != nil && !flag.Changed {
			_, port, _ := net.SplitHostPort(flag.DefValue)
			err = errors.Join(err, flag.Value.Set(net.JoinHostPort(host, port)))
		}
	})
	return err
}

// variables returns the names of the variables that set a flag.
func (s *Settings) variables() (names []string) {
	for _, key := range slices.Sorted(maps.Keys(s.byKey)) {
		if s.byKey[key].Annotations[commandLineOnly] == nil {
			names = append(names, prefix+strings.ToUpper(key))
		}
	}
	return names
}
