// Package ondisk finds out which files hold the workload's messages. A fault that meets no such file tests
// little: a power loss, for example, is then no more than a kill. The package only reads files, and knows
// no broker's format.
//
//	var losses ondisk.Losses
//	losses.Add("broker-1", ondisk.Survey(dir, setupEnded)) // just before each power loss
//	...
//	gaps := losses.Gaps(brokers, "move the data there")
//
// The search in a file ends after 256 MiB, or after 1 MiB of zeros. Encrypted or compressed messages
// are found as 128 bytes in a row that look random, so any other such data counts as messages too.
package ondisk

import (
	"io/fs"
	"path/filepath"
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
		if search(path, 0, mostBytes) == Messages {
			found = Messages
			return fs.SkipAll
		}
		return nil
	})
	return found
}
