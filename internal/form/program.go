//det:ring0

package form

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file has the limits of the programs that a file names.

// The limits of a program that a user names.
const (
	MaxCommandWords = 256 // the most items of a command
	MaxVariables    = 256 // the most variables of a program
)

// StopSignals lists the signals with which a program can be stopped gracefully.
func StopSignals() []string {
	return []string{"SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2"}
}

// ProgramContradiction returns "command" or "env" if that part of a program is invalid, and a clause that says why.
func ProgramContradiction(command []string, env map[string]string) (key, why string) {
	hasInvalidWord := slices.ContainsFunc(command, func(word string) bool { return !ValidWord(word) })
	switch {
	case len(command) == 0 || len(command) > MaxCommandWords || hasInvalidWord:
		return "command", fmt.Sprintf("must have 1 to %d items of 1 to %d bytes", MaxCommandWords, MaxWord)
	case len(env) > MaxVariables:
		return "env", fmt.Sprintf("has %d variables; at most %d are allowed", len(env), MaxVariables)
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if name == "" || strings.ContainsAny(name, "=\x00") || strings.Contains(env[name], "\x00") {
			return "env", fmt.Sprintf("has the variable %.64q; a name cannot contain =, and neither a name nor a value can contain a zero byte", name)
		}
	}
	return "", ""
}

// ValidService reports whether Compose accepts the name of a service.
func ValidService(name string) bool {
	return name != "" && name[0] != '-' && !strings.ContainsFunc(strings.ToLower(name), func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	})
}

// WordsKey returns the key of a list of single values, which FreeReader.Names reads.
func WordsKey(path, of, about string) Key {
	return Key{Path: path, Shape: Any, Form: "a list of " + of, About: about}
}

// ServiceKey returns a key that names a Compose service.
func ServiceKey(path, about string) Key {
	return Key{Path: path, Shape: Text, Hi: 2 * MaxName, About: about}
}
