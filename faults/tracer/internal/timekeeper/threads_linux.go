//go:build amd64 || arm64

package timekeeper

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
)

// This file follows the traced threads and processes, and reaches their memory and descriptors.

type process struct {
	pid        int
	name       string
	underTest  bool   // it belongs to the service under test
	patient    bool   // see runclock.AllowLateTimers
	memory     int    // descriptor of /proc/PID/mem, or -1
	vdso       uint64 // address of the patched vDSO, or 0
	alarms     map[int32]*alarm
	timerFiles map[int]*timerFile
	heldBack   int64 // time that has been skipped since the timer files were last wound forward

	cpuTime      int64 // as of the latest survey
	retriesUntil int64 // the run's time until which it may be counting its attempts to connect
}

type thread struct {
	tid     int
	process *process
	entry   callEntry
	stall   stall
	call    int                // descriptor of /proc/TID/syscall, or -1
	wait    *wait              // its latest wait with a time limit, which may be over
	parked  bool               // the tracer keeps it stopped
	atExit  func(result int64) // what to do when its current call returns, or nil

	awakeAt        int64 // the machine's time at which it was last seen awake
	sleptAt        int64 // its process's CPU time when a scan found it asleep, or unscanned
	inPrivateFutex bool  // as of its latest inspection
}

const unscanned = -1

func openProc(format string, mode int, ids ...any) int {
	fd, err := unix.Open(fmt.Sprintf(format, ids...), mode|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1
	}
	return fd
}

func closeProc(fd int) {
	if fd >= 0 {
		_ = unix.Close(fd) // nothing is buffered
	}
}

// Add registers a new thread of the process pid. parent is the process that forked it.
func (k *Keeper) Add(tid, pid, parent int) {
	p := k.processes[pid]
	if p == nil {
		p = &process{pid: pid, memory: openProc("/proc/%d/mem", unix.O_RDWR, pid), alarms: map[int32]*alarm{}, timerFiles: map[int]*timerFile{}}
		k.processes[pid] = p
		if from := k.processes[parent]; from != nil {
			p.name = from.name
			p.underTest = from.underTest
			p.timerFiles = maps.Clone(from.timerFiles)
		}
		if k.patch.find(p) {
			k.patch.publish(p, k.offset) // the clock may have jumped since the fork
		}
	}
	k.threads[tid] = &thread{tid: tid, process: p, sleptAt: unscanned, call: openProc("/proc/%d/task/%d/syscall", unix.O_RDONLY, pid, tid)}
	k.noteAwake(k.threads[tid])
}

// MarkUnderTest records that a process belongs to the service under test.
func (k *Keeper) MarkUnderTest(pid int) { k.processes[pid].underTest = true }

// Forget removes a thread that has exited.
func (k *Keeper) Forget(tid int) {
	k.backoff = 0
	if th := k.threads[tid]; th != nil {
		closeProc(th.call)
		delete(k.threads, tid)
	}
	if p := k.processes[tid]; p != nil {
		closeProc(p.memory)
		delete(k.processes, tid)
		k.forgetScans()
	}
}

// Exec puts a process that has just executed a program on the clock.
func (k *Keeper) Exec(pid int) {
	th := k.threads[pid]
	th.wait = nil
	th.atExit = nil
	k.noteAwake(th)
	p := th.process
	p.patient = false
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)) // fails if the process has been killed
	p.name = strings.TrimSpace(string(name))
	closeProc(p.memory)
	p.memory = openProc("/proc/%d/mem", unix.O_RDWR, pid)
	maps.DeleteFunc(p.alarms, func(id int32, _ *alarm) bool { return id != intervalTimer })
	k.notePrivileges(p)
	err := k.patch.apply(p, k.offset)
	if _, killed := registers(pid); err != nil && killed == nil {
		k.stop(fmt.Sprintf("the clock of %s cannot be set (%v)", p.name, err))
	}
}

// notePrivileges records a program that runs without the privileges of its file.
func (k *Keeper) notePrivileges(p *process) {
	if k.privileged != "" || !k.losesPrivileges(p) {
		return
	}
	path := fmt.Sprintf("/proc/%d/exe", p.pid)
	info, err := os.Stat(path)
	setsID := err == nil && info.Mode()&(os.ModeSetuid|os.ModeSetgid) != 0
	_, noCapabilities := unix.Getxattr(path, "security.capability", nil)
	if setsID || noCapabilities == nil || errors.Is(err, os.ErrPermission) {
		k.privileged = p.name
	}
}

// losesPrivileges reports whether the clock is what keeps a process from gaining privileges.
func (k *Keeper) losesPrivileges(p *process) bool {
	if k.follower == nil {
		return os.Geteuid() != 0
	}
	// Root in a container cannot install a filter without giving them up. An instance has a filter anyway.
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	return !p.underTest && bytes.Contains(status, []byte("\nNoNewPrivs:\t1")) && !bytes.Contains(status, []byte("\nUid:\t0\t"))
}

// Park records whether the tracer keeps a thread stopped. Such a thread counts as asleep.
func (k *Keeper) Park(tid int, parked bool) {
	th := k.threads[tid]
	if th == nil || th.parked == parked {
		return
	}
	th.parked = parked
	th.sleptAt = unscanned
	k.backoff = 0
	if th.wait != nil {
		k.nextDue = min(k.nextDue, th.wait.deadline)
	}
}

// rawTransfer reads or writes a file of /proc. Go's runtime would take each ordinary call as a reason to
// wake its other threads.
func rawTransfer(call uintptr, fd int, data []byte, offset uint64) (int, error) {
	size, _, errno := unix.RawSyscall6(call, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(data))), uintptr(len(data)), uintptr(offset), 0, 0)
	if errno != 0 {
		return -1, errno
	}
	return int(size), nil
}

func (p *process) read(address uint64, into []byte) bool {
	size, _ := rawTransfer(unix.SYS_PREAD64, p.memory, into, address)
	return size == len(into)
}

func (p *process) write(address uint64, data []byte) bool {
	size, _ := rawTransfer(unix.SYS_PWRITE64, p.memory, data, address)
	return size == len(data)
}

// The units of the second field of a struct timespec and a struct timeval.
const timespec, timeval = int64(1), microsecond

const timeSize = 16

// decodeTime returns a struct timespec or timeval in ns. ok is false if the kernel would refuse it.
func decodeTime(raw []byte, unit int64) (t int64, ok bool) {
	seconds := int64(binary.LittleEndian.Uint64(raw))
	fraction := int64(binary.LittleEndian.Uint64(raw[8:]))
	if seconds < 0 || fraction < 0 || fraction >= second {
		return 0, false
	}
	return min(seconds, 2*longestWait/second)*second + fraction*unit, true
}

func encodeTime(t, unit int64) []byte {
	raw := binary.LittleEndian.AppendUint64(nil, uint64(t/second))
	return binary.LittleEndian.AppendUint64(raw, uint64(t%second/unit))
}

func (p *process) readTime(address uint64, unit int64) (t int64, ok bool) {
	var raw [timeSize]byte
	if !p.read(address, raw[:]) {
		return 0, false
	}
	return decodeTime(raw[:], unit)
}

// borrow calls use with a copy of one of the process's descriptors. A copy that was kept would
// keep the file open after the process has closed it.
func (k *Keeper) borrow(p *process, fd int, use func(copied int)) {
	copied, err := tracee.Borrow(p.pid, fd)
	switch {
	case err == nil:
		use(copied)
		closeProc(copied)
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.ENOSYS):
		k.stop(fmt.Sprintf("the timers and sockets of %s cannot be inspected (pidfd_getfd: %v), which needs Linux 5.6", p.name, err))
	}
}

// target returns what a descriptor of a thread refers to, such as a path, or "".
func target(tid int, fd uint64) string {
	link, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", tid, int32(fd)))
	return link
}

// socketInode returns the inode of a thread's socket, or 0 if the descriptor is something else.
func socketInode(tid int, fd uint64) (inode uint32) {
	_, _ = fmt.Sscanf(target(tid, fd), "socket:[%d]", &inode)
	return inode
}

func registers(tid int) (regs unix.PtraceRegs, err error) {
	err = unix.PtraceGetRegs(tid, &regs)
	return regs, err
}

func failure(errno unix.Errno) int64 { return -int64(errno) }

// cString returns the text before the first zero byte.
func cString(raw []byte) string {
	text, _, _ := bytes.Cut(raw, []byte{0})
	return string(text)
}
