// Package flagsource sets the flags of a command from environment variables and from a TOML
// file in nsqd's format, and prints the result. It works from the flag set alone, so a new
// flag needs no code here.
//
// The command line takes precedence over the environment, and the environment over the
// file. A list comes whole from one of the three.
package flagsource

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"pestle/internal/secret"
)

// FileFlag is the name of the flag that names the configuration file.
const FileFlag = "config"

// CommandLine is the origin of a flag that was given as an argument.
const CommandLine = "the command line"

// Annotations of flags.
const (
	commandLineOnly = "settings.commandLineOnly"
	fileKey         = "settings.key"
	listenAddress   = "settings.listenAddress"
	valueType       = "settings.type"
)

// CommandLineOnly prevents the named flags from being set by the environment or a file.
func CommandLineOnly(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		annotate(flags, name, commandLineOnly, "true")
	}
}

// ListenAddresses marks flags whose default is a host:port. The variable PESTLE_DEFAULT_HOST
// replaces the host of that default.
func ListenAddresses(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		annotate(flags, name, listenAddress, "true")
	}
}

// SetKey gives a flag a key in the file that differs from its name. The name, with
// underscores, is still accepted.
func SetKey(flags *pflag.FlagSet, name, key string) { annotate(flags, name, fileKey, key) }

// SetType makes Value and Print treat a flag that holds text as one of another pflag type,
// such as float64Slice.
func SetType(flags *pflag.FlagSet, name, kind string) { annotate(flags, name, valueType, kind) }

func annotate(flags *pflag.FlagSet, name, annotation, value string) {
	if err := flags.SetAnnotation(name, annotation, []string{value}); err != nil {
		panic(err) // fails only if the flag is not defined
	}
}

// Key returns the key of a flag in the file.
func Key(flag *pflag.Flag) string {
	if key := flag.Annotations[fileKey]; key != nil {
		return key[0]
	}
	return underscored(flag.Name)
}

func underscored(name string) string { return strings.ReplaceAll(name, "-", "_") }

// InFile reports whether a file can set the flag.
func InFile(flag *pflag.Flag) bool {
	return flag.Annotations[commandLineOnly] == nil && flag.Name != FileFlag
}

// Settings records where the flags of a command got their values.
type Settings struct {
	// Warnings describes the variables that look like settings but were not used.
	Warnings []string

	flags     *pflag.FlagSet
	byKey     map[string]*pflag.Flag // by every spelling of the key, with underscores
	origins   map[string]string      // by flag name
	overrides map[string]bool        // names of the flags that take precedence over the file
	entries   []entry                // the file as it was when it was loaded
}

// Load sets the flags that the command line did not set, first from the environment, which
// has the form of os.Environ, and then from the file that --config names. The flag set must
// have been parsed. The error lists every problem, one on each line.
func Load(flags *pflag.FlagSet, environment []string) (*Settings, error) {
	s := &Settings{flags: flags, byKey: map[string]*pflag.Flag{}, origins: map[string]string{}, overrides: map[string]bool{}}
	flags.VisitAll(func(flag *pflag.Flag) {
		s.byKey[Key(flag)], s.byKey[underscored(flag.Name)] = flag, flag
		if flag.Changed {
			s.origins[flag.Name] = CommandLine
		}
	})
	problems := s.loadEnvironment(environment)
	for name := range s.origins {
		s.overrides[name] = true
	}
	var err error
	s.entries, err = s.readFile()
	problems = append(problems, err)
	for _, e := range s.entries {
		if !s.overrides[e.flag.Name] {
			problems = append(problems, s.setFromFile(e))
		}
	}
	return s, errors.Join(problems...)
}

// set gives a flag its values, of which only a list can have several.
func (s *Settings) set(flag *pflag.Flag, values []string, origin string) error {
	if list, ok := flag.Value.(pflag.SliceValue); ok && len(values) == 0 {
		if err := list.Replace(nil); err != nil {
			return err
		}
	}
	for _, value := range values {
		if err := s.flags.Set(flag.Name, value); err != nil {
			return fmt.Errorf("is %.80q; %s", secret.HideInValue(value), expected(flag, value, err))
		}
	}
	s.origins[flag.Name] = origin
	return nil
}

// expected explains what a flag accepts, given a value and the error with which it rejected that.
func expected(flag *pflag.Flag, value string, err error) string {
	number, isWhole := new(big.Int).SetString(value, 0)
	switch kind := flag.Value.Type(); {
	case kind == "bool":
		return "it must be true or false"
	case kind == "duration":
		return `it must be a duration with a unit, such as "500ms", "90s" or "1h30m"`
	case isWhole && (strings.HasPrefix(kind, "int") || strings.HasPrefix(kind, "uint") && number.Sign() > 0):
		return "that is out of range"
	case strings.HasPrefix(kind, "uint"):
		return "it must be a whole number, not negative and without a unit"
	case strings.HasPrefix(kind, "int"):
		return "it must be a whole number without a unit"
	case strings.HasPrefix(kind, "float"):
		return "it must be a number, such as 0.99"
	}
	if cause := errors.Unwrap(err); cause != nil {
		err = cause // without pflag's "invalid argument for --flag"
	}
	return err.Error()
}

// isNumber reports whether the type of a pflag.Value is a number or a list of numbers.
func isNumber(kind string) bool {
	return strings.HasPrefix(kind, "int") || strings.HasPrefix(kind, "uint") || strings.HasPrefix(kind, "float")
}

func isList(flag *pflag.Flag) bool {
	_, ok := flag.Value.(pflag.SliceValue)
	return ok
}

// splitList splits a comma-separated list, and drops spaces and empty items.
func splitList(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

var flagInText = regexp.MustCompile(`--[a-z0-9][a-z0-9-]*`)

// Explain adds to an error the origin of each flag that it mentions as --name, unless the
// flag came from the command line. It returns nil if err is nil.
func (s *Settings) Explain(err error) error {
	if err == nil {
		return nil
	}
	var notes []string
	for _, mention := range flagInText.FindAllString(err.Error(), -1) {
		origin := s.origins[mention[2:]]
		if note := mention + " comes from " + origin; origin != "" && origin != CommandLine && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	if notes == nil {
		return err
	}
	return fmt.Errorf("%w (%s)", err, strings.Join(notes, "; "))
}
