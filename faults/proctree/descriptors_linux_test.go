package proctree

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOpenDescriptorsFindsDeletedFilesAndDeadSockets(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(err)
	file, err := os.Create(filepath.Join(dir, "journal"))
	must(err)
	defer file.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	must(err)
	server, err := listener.Accept()
	must(err)
	defer server.Close()
	before, err := OpenDescriptors(os.Getpid())
	must(err)

	must(errors.Join(os.Remove(file.Name()), client.Close()))
	_, err = io.Copy(io.Discard, server) // returns when the close has arrived
	must(err)
	after, err := OpenDescriptors(os.Getpid())
	must(err)
	if !slices.Contains(before.Files, file.Name()) || slices.Contains(after.Files, file.Name()) || !slices.Contains(after.Deleted, file.Name()) {
		t.Errorf("the file's removal changes %+v to %+v", before, after)
	}
	if len(after.DeadSockets) == 0 {
		t.Errorf("the connection that the client closed is not in %+v", after)
	}
}
