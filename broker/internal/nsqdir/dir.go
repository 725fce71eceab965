package nsqdir

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"pestle/broker/nsq"
)

// maxMetadata is the largest nsqd.dat that is read, in bytes. It holds a million channels.
const maxMetadata = 128 << 20

var (
	metadataName = regexp.MustCompile(`^nsqd(\.\d+)?\.dat$`) // before version 1.0, the name had the node's ID
	queueName    = regexp.MustCompile(`^(.+)\.diskqueue\.(meta|\d{6,18})\.dat(\.bad)?$`)
)

// Problem describes data that could not be read.
type Problem struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"` // in bytes
	Reason string `json:"reason"`
}

// Dir is nsqd's data directory.
type Dir struct {
	Topics   []*Topic  // sorted by name
	Problems []Problem // with the list of topics; Queue.Read reports those of a queue

	lock *os.File
}

// Topic is a topic's own queue, which holds the messages that no channel has received yet,
// and its channels.
type Topic struct {
	*Queue
	Channels []*Queue // sorted by name
}

// Open reads the list of topics and channels. It fails if nsqd is running on the directory,
// and keeps nsqd from starting there until Close is called.
func Open(path string) (*Dir, error) {
	if info, err := os.Stat(path); err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory; give nsqd's --data-path", path)
	}
	lock, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	var dir *Dir
	switch err = syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); {
	case errors.Is(err, syscall.EWOULDBLOCK):
		err = errors.New("a running nsqd has locked the directory; stop it with SIGTERM, which also writes the messages in its memory to disk")
	case err == nil:
		dir, err = load(os.DirFS(path))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), lock.Close())
	}
	dir.lock = lock
	return dir, nil
}

// Close releases the lock on the directory.
func (d *Dir) Close() error { return d.lock.Close() }

// loader collects the queues of a directory.
type loader struct {
	fsys     fs.FS
	queues   map[[2]string]*Queue // by topic and channel
	problems []Problem
}

func load(fsys fs.FS) (*Dir, error) {
	entries, err := fs.ReadDir(fsys, ".")
	if err != nil {
		return nil, err
	}
	l := loader{fsys: fsys, queues: map[[2]string]*Queue{}}
	hasMetadata := false
	for _, entry := range entries {
		if name := entry.Name(); metadataName.MatchString(name) {
			hasMetadata = true
			l.readMetadata(name)
		} else if match := queueName.FindStringSubmatch(name); match != nil {
			l.addFile(name, match[1], match[2], match[3] != "")
		}
	}
	if !hasMetadata {
		if len(l.queues) == 0 {
			return nil, errors.New("the directory has neither nsqd.dat nor disk queues; give nsqd's --data-path")
		}
		l.problems = append(l.problems, Problem{File: "nsqd.dat", Reason: "the file is missing" + withoutMetadata})
	}
	return &Dir{Topics: l.topics(), Problems: l.problems}, nil
}

const withoutMetadata = "; topics and channels are taken from the names of the disk queues, and none is paused"

// queue returns the queue of a topic or channel, or nil after it has reported an invalid name.
func (l *loader) queue(file string, names ...string) *Queue {
	var key [2]string
	for i, name := range names {
		if key[i] = name; !nsq.ValidName(name) {
			l.problems = append(l.problems, Problem{File: file, Reason: fmt.Sprintf("%.80q is not a valid name of a topic or channel", name)})
			return nil
		}
	}
	if l.queues[key] == nil {
		l.queues[key] = &Queue{Topic: key[0], Channel: key[1], fsys: l.fsys}
	}
	return l.queues[key]
}

func (l *loader) readMetadata(file string) {
	type named struct {
		Name   string
		Paused bool
	}
	var metadata struct {
		Topics []struct {
			named
			Channels []named
		}
	}
	data, err := readSmall(l.fsys, file, maxMetadata)
	if err == nil {
		err = json.Unmarshal(data, &metadata)
	}
	if err != nil {
		problem := Problem{File: file, Reason: err.Error() + withoutMetadata}
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			problem.Offset = syntax.Offset
		}
		l.problems = append(l.problems, problem)
		return
	}
	for _, t := range metadata.Topics {
		topic := l.queue(file, t.Name)
		if topic == nil {
			continue
		}
		topic.Listed, topic.Paused = true, t.Paused
		for _, c := range t.Channels {
			if channel := l.queue(file, t.Name, c.Name); channel != nil {
				channel.Listed, channel.Paused = true, c.Paused
			}
		}
	}
}

func (l *loader) addFile(file, queue, number string, bad bool) {
	// On Windows, nsqd separates the names with a semicolon.
	q := l.queue(file, strings.SplitN(strings.Replace(queue, ";", ":", 1), ":", 2)...)
	if q == nil {
		return
	}
	if l.queue(file, q.Topic); number == "meta" {
		if !bad {
			q.metaFile = file
		}
		return
	}
	f := dataFile{name: file, bad: bad}
	f.number, _ = strconv.ParseInt(number, 10, 64)      // 18 digits always fit
	if info, err := fs.Stat(l.fsys, file); err == nil { // reading the file reports the error
		f.size = info.Size()
	}
	q.files = append(q.files, f)
}

// topics arranges the queues by topic. If nsqd.dat was read, it leaves out the empty queues
// that are not listed there, which are the remains of deleted topics and channels.
func (l *loader) topics() (topics []*Topic) {
	wanted := func(q *Queue) bool { return q.Listed || len(l.problems) > 0 || q.Size(true) > 0 }
	for _, q := range slices.SortedFunc(maps.Values(l.queues), func(a, b *Queue) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Channel, b.Channel))
	}) {
		if q.prepare(); q.Channel == "" {
			topics = append(topics, &Topic{Queue: q})
		} else if t := topics[len(topics)-1]; wanted(q) {
			t.Channels = append(t.Channels, q)
		}
	}
	return slices.DeleteFunc(topics, func(t *Topic) bool { return len(t.Channels) == 0 && !wanted(t.Queue) })
}

// openRegular opens a file, unless it is of a kind that could block, such as a named pipe.
func openRegular(fsys fs.FS, name string) (fs.File, error) {
	if info, err := fs.Stat(fsys, name); err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("it is not a regular file")
	}
	return fsys.Open(name)
}

// readSmall returns the contents of a file of at most limit bytes.
func readSmall(fsys fs.FS, name string, limit int64) ([]byte, error) {
	f, err := openRegular(fsys, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // the file is only read
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("the file is larger than %d bytes", limit)
	}
	return data, err
}
