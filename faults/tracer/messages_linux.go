package tracer

import (
	"cmp"
	"path/filepath"

	"golang.org/x/sys/unix"

	"pestle/internal/filepoint"
	"pestle/internal/ondisk"
	"pestle/internal/ondisk/marks"
)

// This file finds out whether a call concerns a file that holds the workload's messages. A file is read
// while the broker waits before the call, so a truncation or a removal cannot hide what the file held.

// mostSearched is the number of bytes of a write that are searched for a message.
const mostSearched = 1 << 20

// messageFiles follows the files of a data directory during one start of a broker. Paths are relative to dir.
type messageFiles struct {
	dir    string
	held   map[string]bool         // the paths that have held messages
	series map[string]bool         // those paths without their numbers, which the segments of a log have in common
	others map[string]*ondisk.Scan // the paths that have held no messages so far
}

func newMessageFiles(dir string) *messageFiles {
	return &messageFiles{dir: dir, held: map[string]bool{}, series: map[string]bool{}, others: map[string]*ondisk.Scan{}}
}

// observe reports whether a call is on a file that holds or has held messages, or makes room for a fresh
// segment in a series of such files. e.OnMessages says that the call itself puts messages into the file.
func (m *messageFiles) observe(e Event) bool {
	if m.held[e.Target] {
		return true
	}
	found := m.contentOf(e)
	if found == ondisk.Messages || e.OnMessages {
		m.held[e.Target] = true
		m.series[filepoint.Normalise(e.Target)] = true
		delete(m.others, e.Target)
		return true
	}
	if e.FileOp == filepoint.Remove {
		delete(m.others, e.Target)
	}
	makesRoom := e.FileOp == filepoint.Create || e.FileOp == filepoint.Allocate
	return makesRoom && found == ondisk.Nothing && m.series[filepoint.Normalise(e.Target)]
}

// contentOf returns what a file holds before a call. A broker may fill a file with thousands of small
// writes, so a read or a write does not cause another search of a file that has had no messages.
func (m *messageFiles) contentOf(e Event) ondisk.Content {
	if m.others[e.Target] == nil {
		m.others[e.Target] = &ondisk.Scan{}
	} else if e.FileOp == filepoint.Read || e.FileOp == filepoint.Write {
		return ondisk.OtherFiles
	}
	return m.others[e.Target].Update(cmp.Or(e.Handle, filepath.Join(m.dir, e.Target)))
}

// holds reports whether the source of a copy or a rename has held messages. Its Target is "" if it is outside.
func (m *messageFiles) holds(source Event) bool {
	return source.Target != "" && m.observe(source) && m.held[source.Target]
}

// writesFirstMessage reports whether a write's buffers have a message for a file that has held none.
func (m *messageFiles) writesFirstMessage(tid int, write Event, parts []unix.RemoteIovec) bool {
	return !m.held[write.Target] && marks.In(gather(tid, parts, make([]byte, min(write.Size, mostSearched))))
}
