package processgroup

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"pestle/internal/secret"
)

const (
	// pipeCapacity is the most that a pipe holds, in bytes, unless its writer has enlarged it.
	pipeCapacity = 64 << 10
	// followEvery is the pause between two copies of a detached program's output.
	followEvery = 50 * time.Millisecond
)

// Log appends the output of programs to a file, and hides their secrets on the way.
type Log struct {
	// Input is the standard output and error for the programs. Without secrets, it is the file.
	Input *os.File

	mu     sync.Mutex
	file   *os.File // nil without secrets
	writer *secret.Writer
	buffer []byte
	source *os.File // yields what is written to Input
}

func openLog(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
}

// OpenLog opens or creates the log at path. It copies output until the caller has called Close, and
// every program that got Input has exited.
func OpenLog(path string, hider *secret.Hider) (*Log, error) {
	file, err := openLog(path)
	if err != nil || hider.IsEmpty() {
		return &Log{Input: file}, err
	}
	source, input, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	l := &Log{Input: input, file: file, writer: hider.Writer(file), buffer: make([]byte, pipeCapacity), source: source}
	go l.followPipe(source)
	return l, nil
}

// OpenDetachedLog is like OpenLog, for programs that outlive this process and would die of a broken
// pipe. They write to a private file without a name, which is copied until done is closed.
func OpenDetachedLog(path string, hider *secret.Hider, done <-chan struct{}) (*Log, error) {
	file, err := openLog(path)
	if err != nil || hider.IsEmpty() {
		return &Log{Input: file}, err
	}
	source, err := os.CreateTemp("", "pestle-output-")
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	input, err := openLog(source.Name())
	if err = errors.Join(err, os.Remove(source.Name())); err != nil {
		return nil, errors.Join(err, source.Close(), file.Close())
	}
	l := &Log{Input: input, file: file, writer: hider.Writer(file), buffer: make([]byte, pipeCapacity), source: source}
	go l.followFile(done)
	return l, nil
}

func (l *Log) followPipe(source *os.File) {
	defer l.finish()
	pipe, err := source.SyscallConn()
	if err != nil {
		return
	}
	_ = pipe.Read(func(fd uintptr) (ended bool) { // it is called again when the pipe has more
		for {
			n, err := l.copyChunk(fd)
			if n <= 0 && !errors.Is(err, syscall.EINTR) {
				return !errors.Is(err, syscall.EAGAIN)
			}
		}
	})
}

func (l *Log) followFile(done <-chan struct{}) {
	defer l.finish()
	for {
		select {
		case <-done:
			l.Sync()
			return
		case <-time.After(followEvery):
			l.Sync()
		}
	}
}

// copyChunk copies what one read returns. It drops the output that the file does not take, as a
// program does whose disk is full.
func (l *Log) copyChunk(fd uintptr) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, err := syscall.Read(int(fd), l.buffer)
	if n > 0 {
		_, _ = l.writer.Write(l.buffer[:n])
	}
	return n, err
}

func (l *Log) finish() {
	_ = l.source.Close() // waits for a Sync
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.writer.Flush()
	_ = l.file.Close()
}

// Sync returns when the file has what has been written to Input so far. Call it after a program's
// exit, before quoting its log.
func (l *Log) Sync() {
	if l.file == nil {
		return
	}
	const mostChunks = 64 // a program that has survived may write without end
	if source, err := l.source.SyscallConn(); err == nil {
		_ = source.Control(func(fd uintptr) { // fails if all has been copied
			for range mostChunks {
				if n, _ := l.copyChunk(fd); n <= 0 {
					return
				}
			}
		})
	}
}

// Size returns the size of the file, or 0 if that is not known.
func (l *Log) Size() int64 {
	file := l.file
	if file == nil {
		file = l.Input
	}
	size, _ := file.Seek(0, io.SeekEnd)
	return size
}

// Close closes the caller's copy of Input, and calls Sync.
func (l *Log) Close() error {
	defer l.Sync()
	return l.Input.Close()
}
