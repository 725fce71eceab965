//go:build amd64 || arm64

package timekeeper

import "slices"

// This file follows the requests whose answers no tracer can see coming.

// unseenRequest is something for which a process may wait while all threads sleep.
type unseenRequest struct {
	process *process
	fd      uint64
	inode   uint32 // of the socket, whose closing ends the request; 0 for a disk request
	until   int64  // the machine's time at which the request is taken to be over
}

// Real time passes for at most this long after a datagram socket was opened, which is how a name is
// looked up, and after an asynchronous disk request.
const lookupTime, diskRequestTime = 2 * second, 50 * millisecond

func (k *Keeper) enterDatagramSocket(th *thread, _ Arguments) {
	k.noteAttempt(th.process)
	th.atExit = func(fd int64) {
		if inode := socketInode(th.tid, uint64(fd)); inode != 0 {
			k.addUnseen(unseenRequest{process: th.process, fd: uint64(fd), inode: inode, until: realNow() + lookupTime})
		}
	}
}

func (k *Keeper) enterDiskRequest(th *thread, _ Arguments) {
	k.addUnseen(unseenRequest{process: th.process, until: realNow() + diskRequestTime})
}

func (k *Keeper) addUnseen(r unseenRequest) {
	now := realNow()
	k.unseen = slices.DeleteFunc(k.unseen, func(other unseenRequest) bool {
		return other.until < now || other.process == r.process && other.fd == r.fd
	})
	k.unseen = append(k.unseen, r)
}

// openRequest returns a clause about a request that may still be open, or "".
func (k *Keeper) openRequest() string {
	now := realNow()
	k.unseen = slices.DeleteFunc(k.unseen, func(r unseenRequest) bool {
		return r.until < now || r.inode != 0 && socketInode(r.process.pid, r.fd) != r.inode
	})
	switch {
	case len(k.unseen) == 0:
		return ""
	case k.unseen[0].inode == 0:
		return k.unseen[0].process.name + " kept sending asynchronous disk requests"
	}
	return k.unseen[0].process.name + " kept waiting for datagrams, such as the answers of a name server"
}
