package systems

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// VersionChecker is a System that does not support some releases. The harness checks the
// version before it installs a release. Before a run it checks the version that the
// scenario names and the version that each external broker reports.
type VersionChecker interface {
	// CheckVersion returns an error that names the version if the release cannot work. It
	// returns nil for text that cannot be parsed as a version.
	CheckVersion(version string) error
}

// CheckVersion returns the error of a VersionChecker for a release, and nil for any other system.
// The error matches ErrMissing: no usable release is there, so nothing can be tested.
func CheckVersion(system any, version string) error {
	if checker, ok := system.(VersionChecker); ok {
		if err := checker.CheckVersion(version); err != nil {
			return unusableError{err}
		}
	}
	return nil
}

type unusableError struct{ error }

func (e unusableError) Unwrap() []error { return []error{e.error, ErrMissing} }

var (
	leadingNumbers = regexp.MustCompile(`^\d+(\.\d+)*`)
	fullVersion    = regexp.MustCompile(`\d+\.\d+\.\d+`)
)

// Before reports whether a version is surely older than another. Only the numbers that both
// have are compared: 6 is not before 6.2, and neither is text that does not begin with a number.
func Before(version, other string) bool {
	numbers := func(version string) (list []int) {
		for part := range strings.SplitSeq(leadingNumbers.FindString(version), ".") {
			n, err := strconv.Atoi(part)
			if err != nil {
				break
			}
			list = append(list, n)
		}
		return list
	}
	a, b := numbers(version), numbers(other)
	shared := min(len(a), len(b))
	return slices.Compare(a[:shared], b[:shared]) < 0
}

// ProgramVersion runs a program with --version, and returns the first x.y.z that it prints,
// or "" if there is none.
func ProgramVersion(ctx context.Context, program Command) string {
	const timeout = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program.Args[0], "--version")
	cmd.Env, cmd.WaitDelay = append(os.Environ(), program.Env...), time.Second
	out, _ := cmd.Output() // a program that cannot run is reported when it is started as a broker
	return string(fullVersion.Find(out))
}
