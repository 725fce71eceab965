package command

import (
	"crypto/tls"

	"github.com/spf13/pflag"

	"pestle/broker/internal/flagsource"
	"pestle/broker/server"
)

// options returns the settings that /config/NAME serves, by their key in the file.
func (f *brokerFlags) options(flags *pflag.FlagSet) map[string]server.Option {
	options := map[string]server.Option{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flagsource.InFile(flag) {
			value := nsqdValue(flag)
			options[flagsource.Key(flag)] = server.Option{Get: func() any { return value }}
		}
	})
	options["log_level"] = server.Option{
		Get: func() any { return f.log.level.number() },
		Set: func(name []byte) error { return f.log.level.set(string(name)) },
	}
	return options
}

// nsqdValue returns the value of a flag in the form in which nsqd's /config reports it.
func nsqdValue(flag *pflag.Flag) any {
	text := flag.Value.String()
	switch flag.Name {
	case "tls-required":
		return map[string]int{"tcp-https": 1, "true": 2}[text]
	case "tls-min-version":
		if text == "tls1.3" {
			return tls.VersionTLS13
		}
		return tls.VersionTLS12
	}
	return flagsource.Value(flag)
}
