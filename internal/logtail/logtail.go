// Package logtail quotes the end of a process's log in a message.
package logtail

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"pestle/internal/format"
)

// A tracer that cannot do its job writes a line with this start into its program's log, and exits with this code.
const (
	TracerFailed     = "pestle: the tracer has failed: "
	TracerFailedCode = 125
)

// TracerError returns the failure of a tracer that has exited with a code, or nil if its program has
// ended by itself. offset is the size of the log at the start.
func TracerError(log string, offset int64, code int) error {
	if code != TracerFailedCode {
		return nil
	}
	words, _ := Since(log, offset)
	if why, failed := strings.CutPrefix(words, TracerFailed); failed {
		return errors.New("its tracer has failed: " + why)
	}
	return nil
}

// Since returns the last lines of a log file that follow an offset. If they show that a Go program
// or its tracer crashed, it returns the line with the cause instead, and crash is true.
func Since(log string, offset int64) (words string, crash bool) {
	const tail, most, lines = 64 << 10, 64 << 20, 3
	file, err := os.Open(log)
	if err != nil {
		return "cannot read the log: " + err.Error(), false
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "cannot read the log: " + err.Error(), false
	}
	var all []string
	for length := int64(tail); ; length *= 8 {
		text, err := io.ReadAll(io.NewSectionReader(file, max(offset, info.Size()-length), length))
		if err != nil {
			return "cannot read the log: " + err.Error(), false
		}
		all = strings.Split(strings.TrimSpace(format.WithoutColors(string(text))), "\n")
		for i, line := range all {
			all[i] = strings.TrimSpace(line)
		}
		for _, line := range slices.Backward(all) {
			for _, crash := range []string{TracerFailed, "panic: ", "fatal error: ", "SIGABRT: ", "SIGQUIT: ", "SIGSEGV: ", "SIGBUS: "} {
				if strings.HasPrefix(line, crash) {
					return line, true
				}
			}
		}
		// Read further back while the tail contains goroutine stacks, which can be
		// arbitrarily long. Missing the panic message would make a crash look like an
		// ordinary exit.
		if length >= min(info.Size()-offset, most) || !bytes.Contains(text, []byte("\ngoroutine ")) {
			break
		}
	}
	all = slices.DeleteFunc(all, underlines)
	if len(all) > lines {
		all = all[len(all)-lines:]
	}
	words = strings.Join(all, " | ")
	switch {
	case words != "":
		return words, false
	case offset > 0:
		return silentStart, false
	}
	return "(the log is empty)", false
}

const silentStart = "(nothing since its latest start)"

// SinceOrBefore is like Since, but adds the end of the earlier starts if the latest has written nothing.
// A container in a crash loop has often just been started again.
func SinceOrBefore(log string, offset int64) (words string, crash bool) {
	words, crash = Since(log, offset)
	if words != silentStart {
		return words, crash
	}
	earlier, _ := Since(log, 0)
	return words + "; before that: " + earlier, false
}

// underlines reports whether a line only marks a part of the line above it, as in Python's tracebacks.
func underlines(line string) bool { return line != "" && strings.Trim(line, "^~") == "" }
