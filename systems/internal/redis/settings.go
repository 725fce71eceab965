package redis

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
	"pestle/systems/target"
)

// This file reads a server's settings. A stream has none of its own, so it needs no twin.

var _ systems.SettingsReader = System{}

// durabilityOptions are the options that decide whether a server keeps what it has acknowledged.
var durabilityOptions = []string{"appendonly", "appendfsync", "no-appendfsync-on-rewrite", "save", "maxmemory", "maxmemory-policy", "min-replicas-to-write"}

// Wanted implements systems.SettingsReader.
func (s System) Wanted() (list target.Properties) {
	for _, flag := range slices.Backward(strings.Split(" "+strings.Join(s.Flags, " "), " --")) {
		name, value, _ := strings.Cut(strings.Replace(flag, "=", " ", 1), " ")
		if name == "save" || name == "maxmemory" { // the server adds to the first, and converts the second
			value = ""
		}
		if slices.Contains(durabilityOptions, name) {
			list = list.Over(target.Properties{target.Flagged(name, name, strings.Trim(value, ` "'`))})
		}
	}
	for _, name := range []string{"appendonly", "appendfsync"} {
		if value, given := s.Settings[name]; given {
			list = list.Over(target.Properties{s.BySetting(name, name, strings.TrimPrefix(value, waitAOF))})
		}
	}
	if !s.ConfiguredByOwner() && s.Settings["appendonly"] == "yes" {
		list = append(list, target.Chosen("save", ""))
	}
	return s.ByPrecedence(append(list, s.awaitedCopies()...))
}

// awaitedCopies returns the number of replicas for which Pestle's producers wait, if there are any.
func (s System) awaitedCopies() target.Properties {
	if s.Size() == 1 {
		return nil
	}
	return target.Properties{s.BySetting("acks", "WAIT", strconv.Itoa(s.acknowledgements().copies))}
}

// ReadSettings implements systems.SettingsReader.
func (s System) ReadSettings(ctx context.Context, n systems.Node, _, _ string) (list target.Properties, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		for _, name := range durabilityOptions {
			p, err := readOption(ctx, c, name)
			if err != nil {
				return err
			}
			list = append(list, p)
		}
		return nil
	})
	if err != nil {
		list = list.Over(systems.Unread(err.Error(), durabilityOptions...))
	}
	return append(list, s.awaitedCopies()...), err
}

// readOption asks for one option. If the account may not use CONFIG, INFO still shows some.
func readOption(ctx context.Context, c *conn, name string) (target.Property, error) {
	values, err := redis.StringMap(c.do(ctx, "CONFIG", "GET", name))
	if err != nil && !answered(err) {
		return target.Property{}, err
	}
	if value, has := values[name]; has && value == "" {
		return systems.Reported(name, `""`), nil
	} else if has {
		return systems.Reported(name, value), nil
	}
	info, _ := infoOf(c.do(ctx, "INFO")) // without it, the option is unknown
	value := map[string]string{
		"appendonly": map[string]string{"0": "no", "1": "yes"}[info["aof_enabled"]],
		"maxmemory":  info["maxmemory"], "maxmemory-policy": info["maxmemory_policy"],
	}[name]
	if value == "" {
		return target.Property{Name: name, Unknown: "the account may not read it with CONFIG GET"}, nil
	}
	return systems.Reported(name, value), nil
}
