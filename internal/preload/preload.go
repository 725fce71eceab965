// Package preload keeps the libraries that a container preloads out of Pestle's own program. That
// program brings its C library along, which may not suit a library that was built for the image.
// The container's variables are therefore kept under other names while Pestle's program runs, and
// the container's own programs get them back.
//
//	env = append(env, preload.Hide(env)...)           // to start Pestle's program
//	err = syscall.Exec(path, args, preload.For(path)) // in Pestle's program, to start any program
package preload

import (
	"os"
	"slices"
	"strings"
)

// keptPrefix starts the name under which a variable is kept.
const keptPrefix = "PESTLE_KEPT_"

// Variables returns the names of the variables that make a loader add libraries to every program.
func Variables() []string { return []string{"LD_PRELOAD", "LD_AUDIT"} }

// lookUp returns the last value of a variable in an environment, or "".
func lookUp(env []string, name string) string {
	for _, entry := range slices.Backward(env) {
		if value, found := strings.CutPrefix(entry, name+"="); found {
			return value
		}
	}
	return ""
}

// Hide returns the entries that must replace or follow those of an environment for Pestle's program.
func Hide(env []string) (entries []string) {
	for _, name := range Variables() {
		if value := lookUp(env, name); value != "" {
			entries = append(entries, name+"=", keptPrefix+name+"="+value)
		}
	}
	return entries
}

// Restore returns the entries that undo those of Hide.
func Restore(env []string) (entries []string) {
	for _, name := range Variables() {
		if value := lookUp(env, keptPrefix+name); value != "" {
			entries = append(entries, name+"="+value)
		}
	}
	return entries
}

// Additions returns the entries that a program needs after those of this process's environment.
func Additions(program string) []string {
	if own, _ := os.Executable(); own == program { // without /proc, no program counts as Pestle's
		return nil
	}
	return Restore(os.Environ())
}

// For returns the whole environment for a program that replaces this process.
func For(program string) []string {
	env, restored := os.Environ(), Additions(program)
	for _, entry := range restored {
		name, _, _ := strings.Cut(entry, "=")
		env = slices.DeleteFunc(env, func(old string) bool {
			return strings.HasPrefix(strings.TrimPrefix(old, keptPrefix), name+"=")
		})
	}
	return append(env, restored...)
}
