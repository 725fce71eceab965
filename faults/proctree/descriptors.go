package proctree

import (
	"bytes"
	"fmt"
	"os"
	"strings"
)

// Descriptors is what a process holds open.
type Descriptors struct {
	Files   []string // paths of the open files, one for each descriptor
	Deleted []string // paths of the files that are open although they are deleted

	// DeadSockets identifies the TCP sockets that the other side has closed or reset.
	DeadSockets []string
}

// closeWait is the state, in /proc/net/tcp, of a connection that only the other side has
// closed. A connection that was reset is not listed at all.
const closeWait = "08"

// OpenDescriptors lists the descriptors of one process. It fails if the process has exited
// or the system has no /proc.
func OpenDescriptors(pid int) (Descriptors, error) {
	dir := fmt.Sprintf("/proc/%d/", pid)
	entries, err := os.ReadDir(dir + "fd")
	if err != nil {
		return Descriptors{}, err
	}
	var d Descriptors
	alive := liveSockets(dir + "net/")
	for _, e := range entries {
		target, _ := os.Readlink(dir + "fd/" + e.Name()) // empty if the descriptor has just been closed
		if inode, ok := strings.CutPrefix(target, "socket:["); ok && !alive[strings.TrimSuffix(inode, "]")] {
			d.DeadSockets = append(d.DeadSockets, target)
		} else if path, ok := strings.CutSuffix(target, " (deleted)"); ok {
			d.Deleted = append(d.Deleted, path)
		} else if strings.HasPrefix(target, "/") {
			d.Files = append(d.Files, target)
		}
	}
	return d, nil
}

// liveSockets returns the inodes of a network namespace's sockets that can still be used.
func liveSockets(dir string) map[string]bool {
	const stateColumn = 3
	alive := map[string]bool{}
	for table, inodeColumn := range map[string]int{"tcp": 9, "tcp6": 9, "udp": 9, "udp6": 9, "unix": 6} {
		text, _ := os.ReadFile(dir + table) // the kernel may lack a protocol
		for line := range bytes.Lines(text) {
			if row := strings.Fields(string(line)); len(row) > inodeColumn && row[stateColumn] != closeWait {
				alive[row[inodeColumn]] = true
			}
		}
	}
	return alive
}
