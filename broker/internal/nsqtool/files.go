package nsqtool

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Archive is a Sink that appends each topic's messages to files, one on each line. It names
// and rotates the files as nsq_to_file does, and never replaces or truncates one.
type Archive struct {
	OutputDir      string
	WorkDir        string // holds the files that are still open; empty for OutputDir
	NameFormat     string // with <TOPIC>, <HOST>, <PID>, <DATETIME> and <REV>
	TimeFormat     string // as for strftime
	Host           string
	GzipLevel      int           // 0 for no compression
	RotateSize     int64         // bytes before compression; 0 for no limit
	RotateInterval time.Duration // 0 for no limit
	Reopen         <-chan os.Signal
	Now            func() time.Time
	Log            *slog.Logger

	Files int // number of files that were opened

	open map[string]*archiveFile // by topic
	next map[string]revision     // by topic
}

// revision is a number for <REV> in a file name whose other parts have been replaced.
type revision struct {
	pattern string
	number  int
}

func (r revision) name() string {
	return strings.ReplaceAll(r.pattern, "<REV>", fmt.Sprintf("-%06d", r.number))
}

type archiveFile struct {
	revision
	file   *os.File
	buffer *bufio.Writer
	gzip   *gzip.Writer // nil without compression
	opened time.Time
	size   int64
	dirty  bool // some messages have not been synced
}

// Check validates the options. Call it before Prepare.
func (a *Archive) Check() error {
	if a.WorkDir = cmp.Or(a.WorkDir, a.OutputDir); filepath.Clean(a.WorkDir) == filepath.Clean(a.OutputDir) {
		a.WorkDir = a.OutputDir
	}
	if a.GzipLevel == 0 && a.RotateSize == 0 && a.RotateInterval == 0 && a.WorkDir == a.OutputDir {
		a.NameFormat = strings.ReplaceAll(a.NameFormat, "<REV>", "")
	} else if !strings.Contains(a.NameFormat, "<REV>") {
		return errors.New("--filename-format needs <REV> with --gzip, --rotate-size, --rotate-interval or --work-dir")
	}
	if a.GzipLevel != 0 && !strings.HasSuffix(a.NameFormat, ".gz") {
		a.NameFormat += ".gz"
	}
	_, err := a.pattern("topic")
	return err
}

// Prepare creates the directories, and checks that files can be written and moved there.
func (a *Archive) Prepare() error {
	a.open, a.next = map[string]*archiveFile{}, map[string]revision{}
	if err := errors.Join(makeDir(a.OutputDir), makeDir(a.WorkDir)); err != nil {
		return err
	}
	probe, err := os.CreateTemp(a.WorkDir, ".pestle-probe-")
	if err != nil {
		return err
	}
	if a.WorkDir != a.OutputDir {
		link := filepath.Join(a.OutputDir, filepath.Base(probe.Name())+"-link")
		if err = os.Link(probe.Name(), link); err == nil {
			err = os.Remove(link)
		} else {
			err = fmt.Errorf("--work-dir and --output-dir must be on one file system that has hard links: %w", err)
		}
	}
	return errors.Join(err, probe.Close(), os.Remove(probe.Name()))
}

// pattern returns the current name of a topic's file, with <REV> left in it.
func (a *Archive) pattern(topic string) (string, error) {
	name := strings.NewReplacer("<TOPIC>", topic, "<HOST>", a.Host, "<PID>", strconv.Itoa(os.Getpid()),
		"<DATETIME>", strftime(a.TimeFormat, a.Now())).Replace(a.NameFormat)
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("the file name %q is not inside --output-dir; change --filename-format", name)
	}
	return name, nil
}

// strftime formats a time with the conversions that nsq_to_file knows.
func strftime(format string, t time.Time) string {
	const letters = "BbmAadHIMSYypZz%"
	layouts := [...]string{"January", "Jan", "01", "Monday", "Mon", "02", "15", "03", "04", "05", "2006", "06", "PM", "MST", "-0700", "%"}
	var out []byte
	for i := 0; i < len(format); i++ {
		if format[i] == '%' && i+1 < len(format) {
			if n := strings.IndexByte(letters, format[i+1]); n >= 0 {
				out = t.AppendFormat(out, layouts[n])
				i++
				continue
			}
		}
		out = append(out, format[i])
	}
	return string(out)
}

// Write appends a message to its topic's file.
func (a *Archive) Write(m *Message) error {
	if err := a.rotate(m.Topic); err != nil {
		return err
	}
	f := a.open[m.Topic]
	if f == nil {
		var err error
		if f, err = a.create(m.Topic); err != nil {
			return err
		}
		a.open[m.Topic] = f
	}
	line := append(m.Body[:len(m.Body):len(m.Body)], '\n')
	f.size, f.dirty = f.size+int64(len(line)), true
	var out io.Writer = f.buffer
	if f.gzip != nil {
		out = f.gzip
	} else if len(line) > f.buffer.Available() {
		// Each write holds whole lines, in case another process appends to the same file.
		if err := f.buffer.Flush(); err != nil {
			return err
		}
	}
	_, err := out.Write(line)
	return err
}

// Flush syncs every file that has new messages.
func (a *Archive) Flush() error {
	for _, f := range a.open {
		if err := f.sync(); err != nil {
			return err
		}
	}
	return nil
}

// sync ends the current gzip member, so that the file is complete, and syncs it.
func (f *archiveFile) sync() error {
	if !f.dirty {
		return nil
	}
	if f.dirty = false; f.gzip != nil {
		if err := f.gzip.Close(); err != nil {
			return err
		}
		f.gzip.Reset(f.buffer)
	}
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return f.file.Sync()
}

// Tick closes the files that are due for rotation, or all of them after a signal.
func (a *Archive) Tick() error {
	select {
	case <-a.Reopen:
		return a.Close()
	default:
	}
	for topic := range a.open {
		if err := a.rotate(topic); err != nil {
			return err
		}
	}
	return nil
}

// Close syncs and closes all files, and moves them to the output directory. A later Write
// opens a file again.
func (a *Archive) Close() (err error) {
	for topic := range a.open {
		err = errors.Join(err, a.close(topic))
	}
	return err
}

// rotate closes a topic's file if it is full or old, or if its name is out of date.
func (a *Archive) rotate(topic string) error {
	f := a.open[topic]
	if f == nil {
		return nil
	}
	if pattern, _ := a.pattern(topic); pattern != f.pattern || a.isFull(f.size) || a.RotateInterval > 0 && a.Now().Sub(f.opened) >= a.RotateInterval {
		return a.close(topic)
	}
	return nil
}

func (a *Archive) isFull(size int64) bool { return a.RotateSize > 0 && size >= a.RotateSize }

// create opens the first revision of a topic's file that can take more messages.
func (a *Archive) create(topic string) (*archiveFile, error) {
	pattern, err := a.pattern(topic)
	if err != nil {
		return nil, err
	}
	f := &archiveFile{revision: revision{pattern: pattern}, opened: a.Now()}
	if next := a.next[topic]; next.pattern == pattern {
		f.revision = next
	}
	flags := os.O_RDWR | os.O_CREATE | os.O_APPEND
	if a.GzipLevel != 0 || a.RotateInterval > 0 {
		flags |= os.O_EXCL
	}
	for ; ; f.number++ {
		if _, err := os.Lstat(filepath.Join(a.OutputDir, f.name())); err == nil && a.WorkDir != a.OutputDir {
			continue
		}
		path := filepath.Join(a.WorkDir, f.name())
		if info, err := os.Stat(path); err == nil && a.isFull(info.Size()) {
			continue
		}
		if err := makeDir(filepath.Dir(path)); err != nil {
			return nil, err
		}
		if f.file, err = os.OpenFile(path, flags, 0o660); errors.Is(err, fs.ErrExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		if err := f.start(a.GzipLevel); err != nil {
			return nil, errors.Join(err, f.file.Close())
		}
		a.Files++
		a.Log.Info("writing to a file", "topic", topic, "path", path)
		return f, nil
	}
}

// start prepares an open file for messages, and makes its name durable.
func (f *archiveFile) start(gzipLevel int) error {
	info, err := f.file.Stat()
	if err != nil {
		return err
	}
	f.size, f.buffer = info.Size(), bufio.NewWriterSize(f.file, 64<<10)
	if gzipLevel != 0 {
		f.gzip, err = gzip.NewWriterLevel(f.buffer, gzipLevel)
	} else if last := []byte{0}; f.size > 0 {
		if _, err = f.file.ReadAt(last, f.size-1); err == nil && last[0] != '\n' {
			err = f.buffer.WriteByte('\n') // a crash has left part of a line
		}
	}
	return errors.Join(err, syncDir(filepath.Dir(f.file.Name())))
}

func (a *Archive) close(topic string) error {
	f := a.open[topic]
	delete(a.open, topic)
	if err := errors.Join(f.sync(), f.file.Close()); err != nil {
		return err
	}
	for a.WorkDir != a.OutputDir {
		path := filepath.Join(a.OutputDir, f.name())
		if err := makeDir(filepath.Dir(path)); err != nil {
			return err
		}
		// Unlike a rename, a link never replaces a file.
		err := os.Link(f.file.Name(), path)
		if errors.Is(err, fs.ErrExist) {
			f.number++
			continue
		}
		if err == nil {
			err = syncDir(filepath.Dir(path))
		}
		if err == nil {
			err = os.Remove(f.file.Name())
		}
		if err != nil {
			return err
		}
		break
	}
	a.next[topic] = revision{f.pattern, f.number + 1}
	return nil
}

// makeDir creates a directory and its parents, and makes their names durable.
func makeDir(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(filepath.Clean(path))
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o770); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncDir(parent)
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
