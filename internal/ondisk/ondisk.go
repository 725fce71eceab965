// Package ondisk finds out whether a disk that loses power holds the workload's messages. If it does not,
// the power loss is no more than a kill. The package only reads files, and knows no broker's format.
//
//	var losses ondisk.Losses
//	losses.Add("broker-1", ondisk.Survey(dir, setupEnded)) // just before each power loss
//	...
//	gaps := losses.Gaps(brokers, "move the data there")
package ondisk

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Content says what has been written to a disk. A greater value includes the smaller ones.
type Content int

// Values of a Content.
const (
	Nothing    Content = iota
	OtherFiles         // such as a log, a lock or a process id
	Messages           // a message of the workload, or data that is compressed or encrypted
)

// marks are the first bytes of every message of the workload: as they are, in base64, and in hex.
var marks = [][]byte{[]byte("PSTL"), []byte("UFNUTA"), []byte("5053544c"), []byte("5053544C")}

const (
	// Random bytes have about 101 different values in a window, with a standard deviation of 4. Random
	// printable text has about 70, and a log far fewer.
	window, leastOpaque = 128, 90
	// A payload is random printable text, and some clients store it without the mark. Base64 has fewer values.
	leastInPayload = 70

	chunk     = 64 << 10  // bytes read at once
	mostBytes = 256 << 20 // read of each file
)

// Survey returns the content of the files below dir that were written at or after a time. It skips the
// files that it cannot read.
func Survey(dir string, since time.Time) Content {
	return SurveySome(dir, func(_ string, info fs.FileInfo) bool { return !info.ModTime().Before(since) })
}

// SurveySome is like Survey for the files that a function selects. Their paths begin with dir.
func SurveySome(dir string, selects func(path string, info fs.FileInfo) bool) (found Content) {
	_ = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error { // the callback never fails
		if err != nil || !info.Mode().IsRegular() || !selects(path, info) {
			return nil
		}
		found = OtherFiles
		if fileHasMessages(path) {
			found = Messages
			return fs.SkipAll
		}
		return nil
	})
	return found
}

func fileHasMessages(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	data := make([]byte, chunk+window) // the chunks overlap, so that no mark is split
	for at := int64(0); at < mostBytes; at += chunk {
		n, err := file.ReadAt(data, at)
		if hasMessages(data[:n]) {
			return true
		}
		if err != nil {
			break
		}
	}
	return false
}

func hasMessages(data []byte) bool {
	if bytes.Count(data, []byte{0}) == len(data) { // much of a file that was allocated in advance
		return false
	}
	if slices.ContainsFunc(marks, func(mark []byte) bool { return bytes.Contains(data, mark) }) {
		return true
	}
	for ; len(data) >= window; data = data[window/4:] {
		different := differentBytes(data[:window])
		isPayload := different >= leastInPayload && !slices.ContainsFunc(data[:window], isUnprintable)
		if isPayload || different >= leastOpaque {
			return true
		}
	}
	return false
}

func isUnprintable(b byte) bool { return b < ' ' || b > '~' }

func differentBytes(data []byte) (count int) {
	var seen [256]bool
	for _, b := range data {
		if !seen[b] {
			seen[b] = true
			count++
		}
	}
	return count
}
