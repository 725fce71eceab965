package evidence

import (
	"bufio"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"pestle/internal/format"
)

// Limits on what is kept of one log entry.
const (
	maxLineBytes  = 2000
	maxEntryLines = 40
)

// level is the level that a program gave to a log line.
type level int

const (
	levelUnknown level = iota
	levelInfo
	levelWarning
	levelError
	levelFatal
	levelCrash // the output of a runtime or signal handler, which has no level
)

// stampKind says what the time stamp of a log line means.
type stampKind int

const (
	stampNone    stampKind = iota
	stampZoned             // an instant, in ns since the Unix epoch
	stampLocal             // a time in an unknown time zone, in ns since the epoch as if it were UTC
	stampUptime            // ns since the process started, as Kafka's logger prints it
	stampVirtual           // ns since the start of a simulation
)

// entry is one log line together with its continuation lines, such as a stack trace.
type entry struct {
	line    int   // number of the first line, from 1; 0 if the start of the log was skipped
	offset  int64 // position of the first byte in the log
	kind    stampKind
	stamp   int64
	level   level
	prefix  string   // the first line up to the end of its time stamp
	text    string   // the first line after its time stamp
	more    []string // continuation lines
	omitted int      // continuation lines beyond maxEntryLines
}

var (
	// A time stamp follows at most a short prefix, such as "[nsqd] ", "time=" or a JSON key.
	numericStamp = regexp.MustCompile(`^(\S.{0,39}?)??(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d):(\d\d):(\d\d)(?:[.,](\d{1,9}))?(Z| ?[+-]\d\d:?\d\d)?[\]"]?`)
	redisStamp   = regexp.MustCompile(`^\d+:[A-Z] (\d\d? [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d\.\d{3})`)
	uptimeStamp  = regexp.MustCompile(`^(\d{1,12}) \[.*?\] (?:TRACE|DEBUG|INFO|WARN|ERROR) `)
	virtualStamp = regexp.MustCompile(`^(\d{1,9})\.(\d{6}) `)

	// erlangPrefix matches what RabbitMQ repeats on every line of an entry.
	erlangPrefix = regexp.MustCompile(`^\[[a-z]+\] <[\d.]+>`)

	crashStart = regexp.MustCompile(`^(panic: |fatal error: |SIG[A-Z]+: |Traceback \(most recent|Exception in thread |thread '.*' panicked|Segmentation fault|terminate called|` +
		`# A fatal error has been detected|Terminating due to java\.lang\.OutOfMemoryError|=== REDIS BUG REPORT START|BOOT FAILED|Kernel pid terminated|Crash dump is being written)`)

	// traceLine matches the lines of Go, Java and Python stack traces that are not indented.
	traceLine = regexp.MustCompile(`^(goroutine \d|created by |runtime stack:|\[signal |exit status |Caused by: |([\w$]+\.)*[\w$]*(Exception|Error)(:|$)|[\w./*()\[\]-]+\(.*\)$)`)
)

var levelWords = map[string]level{
	"trace": levelInfo, "trc": levelInfo, "debug": levelInfo, "dbg": levelInfo, "info": levelInfo, "inf": levelInfo, "notice": levelInfo,
	"warn": levelWarning, "warning": levelWarning, "wrn": levelWarning,
	"error": levelError, "err": levelError, "severe": levelError,
	"fatal": levelFatal, "ftl": levelFatal, "crit": levelFatal, "critical": levelFatal, "alert": levelFatal, "emergency": levelFatal, "panic": levelFatal,
}

// parseLine splits a line into its time stamp, level and text.
func parseLine(line string) (e entry) {
	end := 0
	if m := redisStamp.FindStringSubmatch(line); m != nil {
		if t, err := time.Parse("2 Jan 2006 15:04:05.000", m[1]); err == nil {
			e.kind, e.stamp, end = stampLocal, t.UnixNano(), len(m[0])
			if e.level = levelInfo; strings.HasPrefix(line[end:], " #") {
				e.level = levelWarning
			}
		}
	} else if m := uptimeStamp.FindStringSubmatch(line); m != nil {
		e.kind, e.stamp, end = stampUptime, int64(number(m[1]))*int64(time.Millisecond), len(m[1])
		words := strings.Fields(m[0])
		e.level = levelWords[strings.ToLower(words[len(words)-1])]
	} else if m := virtualStamp.FindStringSubmatch(line); m != nil {
		e.kind, e.stamp, end = stampVirtual, int64(number(m[1]))*int64(time.Second)+int64(number(m[2]))*int64(time.Microsecond), len(m[0])
	} else if m := numericStamp.FindStringSubmatch(line[:min(len(line), 96)]); m != nil {
		nanos := number((m[8] + "000000000")[:9])
		t := time.Date(number(m[2]), time.Month(number(m[3])), number(m[4]), number(m[5]), number(m[6]), number(m[7]), nanos, time.UTC)
		e.kind, e.stamp, end = stampLocal, t.UnixNano(), len(m[0])
		if m[9] != "" {
			e.kind, e.stamp = stampZoned, e.stamp-zoneOffset(m[9])
		}
	}
	e.prefix, e.text = line[:end], strings.TrimSpace(line[end:])
	if strings.HasPrefix(line, "{") { // the keys of a JSON line come in any order
		e.text = line
	}
	switch {
	case crashStart.MatchString(e.text):
		e.level = levelCrash
	case e.level == levelUnknown:
		e.level = levelOf(line)
	}
	return e
}

// number parses digits that a regular expression has matched.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// zoneOffset converts "Z", "+02:00" or " -0700" to nanoseconds east of UTC.
func zoneOffset(zone string) int64 {
	zone = strings.ReplaceAll(strings.TrimSpace(zone), ":", "")
	if zone == "Z" {
		return 0
	}
	offset := int64(time.Duration(number(zone[1:3]))*time.Hour + time.Duration(number(zone[3:]))*time.Minute)
	if zone[0] == '-' {
		return -offset
	}
	return offset
}

// levelOf returns the first level that is named near the start of a line. A level is in
// capitals, in brackets, or the value of a key "level"; otherwise it is an ordinary word.
func levelOf(line string) level {
	line = line[:min(len(line), 120)]
	for start := 0; start < len(line); start++ {
		end := start
		for end < len(line) && isLetter(line[end]) {
			end++
		}
		if end == start {
			continue
		}
		word, before := line[start:end], line[:start]
		if found, ok := levelWords[strings.ToLower(word)]; ok && (word == strings.ToUpper(word) ||
			strings.HasSuffix(before, "[") && strings.HasPrefix(line[end:], "]") ||
			strings.HasSuffix(strings.TrimRight(before, `=:" `), "level")) {
			return found
		}
		start = end
	}
	return levelUnknown
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// continuation returns the text that a line adds to the entry e. It returns false if the
// line, parsed as next, starts a new entry.
func (e *entry) continuation(line string, next entry) (string, bool) {
	if head := erlangPrefix.FindString(e.text); head != "" && next.prefix == e.prefix && strings.HasPrefix(next.text, head) {
		return strings.TrimPrefix(next.text[len(head):], " "), true
	}
	indented := line == "" || line[0] == ' ' || line[0] == '\t'
	switch {
	case indented:
		return line, true
	case next.kind != stampNone, next.level == levelCrash:
		return "", false
	case traceLine.MatchString(line):
		return line, true
	}
	// A line without a time stamp or a level continues a warning or error that had a time
	// stamp, and a line that starts with "#" continues a crash report. Any other line starts a
	// new entry, so a log without time stamps is not merged into one.
	return line, e.kind != stampNone && e.level >= levelWarning && next.level == levelUnknown || e.level == levelCrash && line[0] == '#'
}

// scan calls each for every entry of a log. offset is the position of r in the log. If it
// is not 0, the first line may be incomplete and is skipped.
func scan(r io.Reader, offset int64, each func(*entry)) error {
	reader := bufio.NewReaderSize(r, 64<<10)
	var open *entry
	flush := func() {
		if open == nil {
			return
		}
		for len(open.more) > 0 && strings.TrimSpace(open.more[len(open.more)-1]) == "" {
			open.more = open.more[:len(open.more)-1]
		}
		each(open)
	}
	defer flush()
	for count, fromStart := 1, offset == 0; ; count++ {
		line, size, err := readLine(reader)
		if size == 0 || err != nil && !errors.Is(err, io.EOF) {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		next := parseLine(line)
		next.offset, offset = offset, offset+size
		if fromStart {
			next.line = count
		} else if count == 1 {
			continue
		}
		if open != nil {
			if text, ok := open.continuation(line, next); ok {
				open.add(text)
				continue
			}
		}
		flush()
		open = &next
	}
}

// add appends a continuation line. The root cause of a Java exception comes last, so its
// line is kept even if the entry is full.
func (e *entry) add(line string) {
	switch {
	case len(e.more) == 0 && strings.TrimSpace(line) == "":
	case len(e.more) < maxEntryLines, len(e.more) < maxEntryLines+5 && strings.HasPrefix(line, "Caused by: "):
		e.more = append(e.more, line)
	default:
		e.omitted++
	}
}

// readLine returns the start of the next line as valid UTF-8 without colour codes, and the
// number of bytes that the whole line takes in the log.
func readLine(r *bufio.Reader) (line string, size int64, err error) {
	part, err := r.ReadSlice('\n')
	line, size = string(part[:min(len(part), maxLineBytes)]), int64(len(part))
	for errors.Is(err, bufio.ErrBufferFull) {
		part, err = r.ReadSlice('\n')
		size += int64(len(part))
	}
	line = format.WithoutColors(line)
	return strings.ToValidUTF8(strings.TrimRight(line, "\r\n"), "\uFFFD"), size, err
}
