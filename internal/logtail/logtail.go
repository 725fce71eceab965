// Package logtail quotes the end of a process's log in a message.
package logtail

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strings"

	"pestle/internal/format"
)

// Since returns the last lines of a log file that follow an offset. If they show that a Go program
// crashed, it returns the line with the cause instead, and crash is true.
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
			for _, crash := range []string{"panic: ", "fatal error: ", "SIGABRT: ", "SIGQUIT: ", "SIGSEGV: ", "SIGBUS: "} {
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
		return "(nothing since its latest start)", false
	}
	return "(the log is empty)", false
}

// underlines reports whether a line only marks a part of the line above it, as in Python's tracebacks.
func underlines(line string) bool { return line != "" && strings.Trim(line, "^~") == "" }
