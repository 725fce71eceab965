package evidence

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Lines that say why a program did not start, from the surest sign to the weakest.
var startupSigns = []*regexp.Regexp{
	regexp.MustCompile(`^panic: |^fatal error: |\bFATAL\b|\[FTL\]|BOOT FAILED|(?i:flag provided but|^\S* ?invalid value|(unknown|unrecognized|invalid) (flag|option|argument))`),
	regexp.MustCompile(`\bERROR\b|\[(ERR|error)\]|^Exception in`),
	regexp.MustCompile(`(?i)^(error|fatal):| # (fatal|can't|failed)|: (not found|no such file or directory|permission denied)$`),
}

// StartupLines returns a few lines from the log of a program that did not start: those from its
// first error on, or else the last ones. The end of such a log is often a usage text or a stack
// trace. It returns nil if the log is empty or cannot be read.
func StartupLines(log string) (lines []string) {
	const mostBytes, mostLines, width = 1 << 20, 4, 300
	file, err := os.Open(log)
	if err != nil {
		return nil
	}
	defer file.Close()
	_, _ = file.Seek(-mostBytes, io.SeekEnd) // fails for a shorter file, which is then read from its start
	text, _ := io.ReadAll(io.LimitReader(file, mostBytes))
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, strings.ToValidUTF8(line[:min(len(line), width)], ""))
		}
	}
	for _, sign := range startupSigns {
		if i := slices.IndexFunc(lines, sign.MatchString); i >= 0 {
			return lines[i:min(i+mostLines, len(lines))]
		}
	}
	return lines[max(0, len(lines)-mostLines):]
}
