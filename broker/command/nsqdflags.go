package command

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"pestle/broker/internal/flagsource"
	"pestle/broker/nsq"
	"pestle/internal/cli"
	"pestle/internal/form"
)

// ineffectiveFlags are the flags of nsqd that this broker accepts but does not need.
var ineffectiveFlags = []struct {
	name, kind, value string // the type of a pflag.Value, and nsqd's default
	reason            string // empty if nsqd ignores the flag too, in which case no warning is logged
}{
	{"mem-queue-size", "int64", "10000", "every message is written to disk, and recent ones are cached"},
	{"max-bytes-per-file", "int64", "104857600", "all topics share one journal, whose files have a fixed size"},
	{"sync-every", "int64", "2500", "every message is synced before it is acknowledged; see --durability"},
	{"sync-timeout", "duration", "2s", "every message is synced before it is acknowledged; see --durability"},
	{"queue-scan-worker-pool-max", "int", "4", "timeouts and delays use timers, not scans"},
	{"queue-scan-selection-count", "int", "20", "timeouts and delays use timers, not scans"},
	{"log-prefix", "string", "[nsqd] ", "log lines are structured; see --log-format"},
	{"topology-region", "string", "", "delivery does not prefer nearby consumers"},
	{"topology-zone", "string", "", "delivery does not prefer nearby consumers"},
	{"enable-experiment", "string", "", "delivery does not prefer nearby consumers"},
	{"worker-id", "string", "", ""},
	{"verbose", "bool", "false", ""},
}

// nsqdFlags holds the flags that exist only for nsqd's command lines and files.
type nsqdFlags struct {
	maxConsumers                                    int
	maxBuffer                                       int64
	bufferTimeout, minTimeout, maxTimeout, maxDefer time.Duration
}

func (f *nsqdFlags) define(flags *pflag.FlagSet) {
	d := nsq.DefaultLimits()
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	flags.IntVar(&f.maxConsumers, "max-channel-consumers", 0, "maximum `number` of consumers of one channel on this node (default: no limit)")
	flags.Int64Var(&f.maxBuffer, "max-output-buffer-size", d.MaxOutputBufferSize, "maximum output buffer size in `bytes` that a client can request")
	flags.DurationVar(&f.bufferTimeout, "output-buffer-timeout", ms(d.OutputBufferTimeoutMS), "output buffer timeout that is reported to a client that requests none; messages are always sent at once")
	flags.DurationVar(&f.minTimeout, "min-output-buffer-timeout", 25*time.Millisecond, "minimum output buffer timeout that a client can request")
	flags.DurationVar(&f.maxTimeout, "max-output-buffer-timeout", ms(d.MaxOutputBufferTimeoutMS), "maximum output buffer timeout that a client can request")
	flags.DurationVar(&f.maxDefer, "max-defer-timeout", 0, "maximum delay of a deferred publish (default: --max-req-timeout)")
	for _, ineffective := range ineffectiveFlags {
		const usage = "accepted for compatibility with nsqd; has no effect"
		if ineffective.kind == "bool" {
			flags.Bool(ineffective.name, false, usage)
		} else {
			// Any text is accepted. The type and nsqd's default are only for /config.
			flags.String(ineffective.name, ineffective.value, usage)
			flags.Lookup(ineffective.name).DefValue = ""
			flagsource.SetType(flags, ineffective.name, ineffective.kind)
		}
		flags.Lookup(ineffective.name).Hidden = true
	}
}

// set validates the flags and copies them into the limits.
func (f *nsqdFlags) set(l *nsq.Limits) error {
	switch {
	case f.maxConsumers < 0:
		return fmt.Errorf("--max-channel-consumers is %d; it must be positive, or 0 for no limit", f.maxConsumers)
	case f.maxBuffer < 64:
		return fmt.Errorf("--max-output-buffer-size is %d; it must be at least 64", f.maxBuffer)
	case f.bufferTimeout < 0:
		return fmt.Errorf("--output-buffer-timeout is %v; it must not be negative", f.bufferTimeout)
	case f.minTimeout < 0 || f.minTimeout > f.maxTimeout:
		return fmt.Errorf("--min-output-buffer-timeout is %v; it must be from 0 to --max-output-buffer-timeout, which is %v", f.minTimeout, f.maxTimeout)
	case f.maxDefer != 0 && f.maxDefer < time.Millisecond:
		return fmt.Errorf("--max-defer-timeout is %v; it must be at least 1ms, or 0 for the default", f.maxDefer)
	}
	l.MaxChannelConsumers = f.maxConsumers
	l.MaxOutputBufferSize, l.OutputBufferTimeoutMS = f.maxBuffer, f.bufferTimeout.Milliseconds()
	l.MinOutputBufferTimeoutMS, l.MaxOutputBufferTimeoutMS = max(1, f.minTimeout.Milliseconds()), f.maxTimeout.Milliseconds()
	if f.maxDefer != 0 {
		l.MaxDeferMS = f.maxDefer.Milliseconds()
	}
	return nil
}

// explainUnknownFlag rewrites the error for an unknown flag, which pflag reads as a group of
// one-letter flags if it has one dash, and suggests the nearest name.
func explainUnknownFlag(flags *pflag.FlagSet, args []string, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	name := unknown.GetSpecifiedName()
	if rest := unknown.GetSpecifiedShortnames(); rest != "" {
		name, _, _ = strings.Cut(rest, "=")
		if slices.Contains(args, "-h"+rest) {
			name = "h" + name // pflag took the first letter for -h
		}
	}
	var names []string
	flags.VisitAll(func(flag *pflag.Flag) { names = append(names, "--"+flag.Name) })
	name = fmt.Sprintf("--%.80s", name)
	if suggestion := strings.TrimPrefix(form.DidYouMean(name, names), "; "); suggestion != "" {
		return fmt.Errorf("unknown flag: %s (%s)", name, suggestion)
	}
	return fmt.Errorf("unknown flag: %s", name)
}

// checkListenAddress refuses the two forms of a listen address that only nsqd supports.
func checkListenAddress(flag, address string) error {
	switch {
	case address == "":
		return cli.Failure(fmt.Errorf("%s is empty, but this listener cannot be turned off; give host:port, such as 127.0.0.1:0 to keep it private", flag))
	case strings.Contains(address, "/") && !strings.Contains(address, ":"):
		return cli.Failure(fmt.Errorf("%s is %q, but Unix sockets are not supported; give host:port, such as a port on 127.0.0.1", flag, address))
	}
	return nil
}

// warnIneffective logs each flag that was given and has no effect.
func warnIneffective(flags *pflag.FlagSet, log *slog.Logger) {
	for _, ineffective := range ineffectiveFlags {
		if flags.Changed(ineffective.name) && ineffective.reason != "" {
			log.Warn("flag has no effect", "flag", "--"+ineffective.name, "reason", ineffective.reason)
		}
	}
}
