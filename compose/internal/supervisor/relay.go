package supervisor

import (
	"io"
	"os"
	"syscall"
	"time"
)

// relay passes on one stream of a command's output. Unlike the pipes of os/exec, it neither drops
// output for a slow receiver, nor waits for a background process that has inherited the stream.
type relay struct {
	input, pipe *os.File // the command writes to input
	to          io.Writer
	copied      chan struct{}
}

func startRelay(to io.Writer) (*relay, error) {
	pipe, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	r := &relay{input: input, pipe: pipe, to: to, copied: make(chan struct{})}
	go func() {
		defer close(r.copied)
		_, _ = io.Copy(to, pipe) // finish ends it with an error
	}()
	return r, nil
}

// finish passes on what the command has left in the pipe. Call it after the command has exited.
func (r *relay) finish() {
	const largestPipe = 1 << 20
	defer r.pipe.Close()
	r.input.Close()
	_ = r.pipe.SetReadDeadline(time.Unix(1, 0)) // a pipe supports deadlines
	<-r.copied
	raw, _ := r.pipe.SyscallConn() // the pipe is open
	_ = raw.Control(func(fd uintptr) {
		rest := make([]byte, largestPipe)
		n, _ := syscall.Read(int(fd), rest) // the pipe does not block, so this fails if it is empty
		if n > 0 {
			_, _ = r.to.Write(rest[:n]) // the client may have given up
		}
	})
}
