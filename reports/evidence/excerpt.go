package evidence

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"pestle/internal/rundir"
)

// Numbers of lines in the parts of an excerpt.
const (
	excerptHead   = 60  // from the start of the log, which names the version and settings
	excerptBefore = 15  // before the first entry of a group
	excerptAfter  = 45  // from that entry on, which covers its stack trace
	excerptNear   = 300 // before the time of interest, and a third as many after it
	excerptTail   = 300 // from the end of the log
)

// Excerpt returns a process's log if it has at most limit bytes. Otherwise it returns about
// that many bytes of numbered lines: the log's start and end, the lines around the time t on the
// history's clock, and those around the first entry of each group in logs, which may be nil.
func Excerpt(dir, process string, logs *Logs, t int64, limit int) (text []byte, whole bool, err error) {
	file, err := os.Open(rundir.Log(dir, process))
	if err != nil {
		return nil, false, err
	}
	defer file.Close()
	if text, err = io.ReadAll(io.LimitReader(file, int64(limit)+1)); err != nil || len(text) <= limit {
		return text, true, err
	}
	near := sizeAt(dir, process, t)
	nearLine, total := 0, 0
	err = eachLine(file, func(number int, offset int64, _ string) {
		if total = number; offset < near {
			nearLine = number
		}
	})
	if err != nil {
		return nil, false, err
	}
	spans := [][2]int{{1, excerptHead}, {nearLine - excerptNear, nearLine + excerptNear/3}, {total - excerptTail, total}}
	if logs != nil {
		for _, g := range logs.Groups {
			for _, s := range g.Sources {
				if s.Process == process && g.Severity != Expected {
					spans = append(spans, [2]int{s.Line - excerptBefore, s.Line + excerptAfter})
				}
			}
		}
	}
	wanted := func(number int) bool {
		return slices.ContainsFunc(spans, func(s [2]int) bool { return number >= s[0] && number <= s[1] })
	}
	// If the lines do not fit, shorten the longest ones, so that every part is represented.
	type numbered struct {
		number int
		text   string
	}
	var lines []numbered
	err = eachLine(file, func(number int, _ int64, line string) {
		if wanted(number) {
			lines = append(lines, numbered{number, line})
		}
	})
	for width := maxLineBytes; ; width /= 2 {
		var out bytes.Buffer
		previous := 0
		for _, l := range lines {
			if l.number > previous+1 {
				fmt.Fprintf(&out, "(%d lines omitted)\n", l.number-previous-1)
			}
			fmt.Fprintf(&out, "%d: %.*s\n", l.number, width, l.text)
			previous = l.number
		}
		if out.Len() <= limit || width < 100 {
			return out.Bytes()[:min(out.Len(), limit)], false, err
		}
	}
}

// sizeAt returns the size that a log had at a time, or 0 if that is not known.
func sizeAt(dir, process string, t int64) int64 {
	file, err := os.Open(filepath.Join(dir, rundir.LogTimesName))
	if err != nil {
		return 0
	}
	defer file.Close()
	samples := parseGrowth(file).byLog[process]
	if i := sort.Search(len(samples), func(i int) bool { return samples[i].T > t }); i > 0 {
		return samples[i-1].Size
	}
	return 0
}

// eachLine reads a file from its start. Lines are numbered from 1.
func eachLine(file io.ReadSeeker, each func(number int, offset int64, line string)) error {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	reader := bufio.NewReaderSize(file, 64<<10)
	for number, offset := 1, int64(0); ; number++ {
		line, size, err := readLine(reader)
		if size > 0 {
			each(number, offset, line)
			offset += size
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
