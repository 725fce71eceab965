//go:build amd64 || arm64

package tracer

import (
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// This file has a case for each call that can block.

// timeLimit is the limit of a call, in ns.
type timeLimit int64

const (
	longLimit    = timeLimit(3 * time.Minute)
	shortLimit   = timeLimit(30 * time.Millisecond) // replaces longLimit where it must pass in real time
	noLimit      = timeLimit(-1)
	invalidLimit = timeLimit(-2) // it is zero for a call that has no invalid limits
)

// fields returns a struct timespec or timeval that is the limit after a time, or nil for noLimit.
func (l timeLimit) fields(after, unit time.Duration) *[2]int64 {
	switch l {
	case noLimit:
		return nil
	case invalidLimit:
		return &[2]int64{0, -1}
	}
	t := after + time.Duration(l)
	return &[2]int64{int64(t / time.Second), int64(t % time.Second / unit)}
}

func (l timeLimit) timespec() uintptr { return addressOf(l.fields(0, time.Nanosecond)) }

func (l timeLimit) on(clock int32) uintptr {
	return addressOf(l.fields(readClock(clock), time.Nanosecond))
}

func (l timeLimit) milliseconds() uintptr {
	if l == noLimit {
		return signedArgument(-1)
	}
	return uintptr(time.Duration(l).Milliseconds())
}

// setOn gives a socket the limit, and returns the socket.
func (l timeLimit) setOn(socket, option int) uintptr {
	if l != noLimit {
		must(0, unix.SetsockoptTimeval(socket, unix.SOL_SOCKET, option, new(unix.NsecToTimeval(max(int64(l), 1)))))
	}
	return uintptr(socket)
}

// describeLeft says whether the time left that a call has written fits the time that it took.
func (l timeLimit) describeLeft(left *[2]int64, c *caller) string {
	if l < 0 {
		return ""
	}
	return fmt.Sprint(" time left is off by ", roughly(left[0]*int64(time.Second)+int64(c.took)-int64(l)))
}

// limitKinds says whether a call can wait with a limit, and without one.
type limitKinds int

const timedOrNot, onlyTimed, onlyUntimed limitKinds = 0, 1, 2

func (k limitKinds) include(l timeLimit) bool {
	return k == timedOrNot || (k == onlyUntimed) == (l == noLimit)
}

type blockingCall struct {
	number  systemCall
	limits  limitKinds
	prepare preparation
}

type preparation func(timeLimit) preparedCall

// preparedCall is a call that would block. Each function may be nil.
type preparedCall struct {
	args    []uintptr         // at least two
	wake    func(tid int)     // brings about what the call waits for
	output  func(*caller) any // returns what the call has written
	release func()            // removes what would outlast the process
	opens   bool              // its result is a descriptor, whose number may differ
}

// The operations of futex.
const futexWait, futexWake, futexLockPI, futexWaitBitset, futexWaitRequeuePI, futexLockPI2, futexWallClock = 0, 1, 6, 9, 11, 13, 256

var blockingCalls = map[string]blockingCall{
	"nanosleep":                   {unix.SYS_NANOSLEEP, onlyTimed, sleepingFor()},
	"nanosleep without time left": {unix.SYS_NANOSLEEP, onlyTimed, prepareBareSleep},
	"clock_nanosleep":             {unix.SYS_CLOCK_NANOSLEEP, onlyTimed, sleepingFor(unix.CLOCK_MONOTONIC, 0)},
	"clock_nanosleep until":       {unix.SYS_CLOCK_NANOSLEEP, onlyTimed, prepareSleepUntil},
	"ppoll":                       {unix.SYS_PPOLL, timedOrNot, polling(timeLimit.timespec)},
	"pselect6":                    {unix.SYS_PSELECT6, timedOrNot, selecting(time.Nanosecond)},
	"epoll_pwait":                 {unix.SYS_EPOLL_PWAIT, timedOrNot, epolling(timeLimit.milliseconds)},
	"epoll_pwait2":                {unix.SYS_EPOLL_PWAIT2, timedOrNot, epolling(timeLimit.timespec)},
	"io_getevents":                {unix.SYS_IO_GETEVENTS, timedOrNot, prepareDiskEvents},
	"io_pgetevents":               {unix.SYS_IO_PGETEVENTS, timedOrNot, prepareDiskEvents},
	"rt_sigtimedwait":             {unix.SYS_RT_SIGTIMEDWAIT, timedOrNot, prepareSignalWait},
	"semtimedop":                  {unix.SYS_SEMTIMEDOP, timedOrNot, prepareSemaphore},
	"semop":                       {unix.SYS_SEMOP, onlyUntimed, prepareSemaphore},
	"mq_timedreceive":             {unix.SYS_MQ_TIMEDRECEIVE, timedOrNot, queueing(0, unix.SYS_MQ_TIMEDSEND)},
	"mq_timedsend":                {unix.SYS_MQ_TIMEDSEND, timedOrNot, queueing(1, unix.SYS_MQ_TIMEDRECEIVE)},

	"futex":                 {unix.SYS_FUTEX, timedOrNot, onFutex(futexWait, 0)},
	"futex until":           {unix.SYS_FUTEX, timedOrNot, onFutex(futexWaitBitset, unix.CLOCK_MONOTONIC)},
	"futex until wall time": {unix.SYS_FUTEX, timedOrNot, onFutex(futexWaitBitset|futexWallClock, unix.CLOCK_REALTIME)},
	"futex lock":            {unix.SYS_FUTEX, timedOrNot, onFutex(futexLockPI, unix.CLOCK_REALTIME)},
	"futex lock 2":          {unix.SYS_FUTEX, timedOrNot, onFutex(futexLockPI2, unix.CLOCK_MONOTONIC)},
	"futex requeue":         {unix.SYS_FUTEX, timedOrNot, onFutex(futexWaitRequeuePI, unix.CLOCK_MONOTONIC)},
	"futex_waitv":           {unix.SYS_FUTEX_WAITV, timedOrNot, prepareFutexVector},

	"read":     {unix.SYS_READ, timedOrNot, receiving(inBuffer)},
	"readv":    {unix.SYS_READV, timedOrNot, receiving(inVector)},
	"preadv2":  {unix.SYS_PREADV2, timedOrNot, receiving(inVector)},
	"recvfrom": {unix.SYS_RECVFROM, timedOrNot, receiving(inBuffer)},
	"recvmsg":  {unix.SYS_RECVMSG, timedOrNot, receiving(inMessage(0))},
	"recvmmsg": {unix.SYS_RECVMMSG, timedOrNot, receiving(inMessage(1))},
	"splice":   {unix.SYS_SPLICE, timedOrNot, receiving(inPipe)},
	"write":    {unix.SYS_WRITE, timedOrNot, transmitting(inBuffer)},
	"writev":   {unix.SYS_WRITEV, timedOrNot, transmitting(inVector)},
	"pwritev2": {unix.SYS_PWRITEV2, timedOrNot, transmitting(inVector)},
	"sendto":   {unix.SYS_SENDTO, timedOrNot, transmitting(inBuffer)},
	"sendmsg":  {unix.SYS_SENDMSG, timedOrNot, transmitting(inMessage(0))},
	"sendmmsg": {unix.SYS_SENDMMSG, timedOrNot, transmitting(inMessage(1))},
	"sendfile": {unix.SYS_SENDFILE, timedOrNot, transmitting(inFile)},
	"accept":   {unix.SYS_ACCEPT, timedOrNot, prepareAccept},
	"accept4":  {unix.SYS_ACCEPT4, timedOrNot, prepareAccept},
	"connect":  {unix.SYS_CONNECT, timedOrNot, prepareConnect},

	// The clock has no entry for these calls, and must jump beside them all the same.
	"openat of a FIFO": {unix.SYS_OPENAT, onlyUntimed, prepareFIFO},
	"tee":              {unix.SYS_TEE, onlyUntimed, prepareTee},
}

func sleepingFor(first ...uintptr) preparation {
	return func(l timeLimit) preparedCall {
		left := &[2]int64{7, 7}
		return preparedCall{
			args: append(first, l.timespec(), addressOf(left)),
			output: func(c *caller) any {
				if c.result == unix.EINTR {
					return l.describeLeft(left, c)
				}
				return *left
			},
		}
	}
}

func prepareBareSleep(l timeLimit) preparedCall {
	return preparedCall{args: []uintptr{l.timespec(), 0}}
}

func prepareSleepUntil(l timeLimit) preparedCall {
	untouched := &[2]int64{7, 7}
	return preparedCall{
		args:   []uintptr{unix.CLOCK_REALTIME, unix.TIMER_ABSTIME, l.on(unix.CLOCK_REALTIME), addressOf(untouched)},
		output: func(*caller) any { return *untouched },
	}
}

func newPipe() (ends [2]int) {
	must(0, unix.Pipe2(ends[:], unix.O_CLOEXEC))
	return ends
}

func writingTo(fd int) func(int) { return func(int) { must(unix.Write(fd, []byte("x"))) } }

const signalMaskSize = 8

// maskOfCall returns a signal mask that differs from that of a caller, who must get its own back.
func maskOfCall() uintptr { return addressOf(blockingAllBut(unix.SIGXFSZ)) }

func polling(limit func(timeLimit) uintptr) preparation {
	return func(l timeLimit) preparedCall {
		pipe := newPipe()
		entry := &unix.PollFd{Fd: int32(pipe[0]), Events: unix.POLLIN, Revents: unix.POLLERR}
		return preparedCall{
			args:   []uintptr{addressOf(entry), 1, limit(l), maskOfCall(), signalMaskSize},
			wake:   writingTo(pipe[1]),
			output: func(*caller) any { return entry.Revents },
		}
	}
}

// selecting names more descriptors than its set has, as a program does that passes its limit of open files.
func selecting(unit time.Duration) preparation {
	return func(l timeLimit) preparedCall {
		pipe := newPipe()
		memory := &struct {
			set       unix.FdSet
			neighbour uint64
		}{neighbour: 7}
		memory.set.Set(pipe[0])
		left := l.fields(0, unit)
		return preparedCall{
			args: []uintptr{unix.FD_SETSIZE + 64, addressOf(memory), 0, 0, addressOf(left), addressOf(&[2]uintptr{maskOfCall(), signalMaskSize})},
			wake: writingTo(pipe[1]),
			output: func(c *caller) any {
				return fmt.Sprint(memory.set.IsSet(pipe[0]), memory.neighbour, l.describeLeft(left, c))
			},
		}
	}
}

func epolling(limit func(timeLimit) uintptr) preparation {
	return func(l timeLimit) preparedCall {
		pipe := newPipe()
		fd := must(unix.EpollCreate1(0))
		must(0, unix.EpollCtl(fd, unix.EPOLL_CTL_ADD, pipe[0], &unix.EpollEvent{Events: unix.EPOLLIN, Fd: 7}))
		event := new(unix.EpollEvent)
		return preparedCall{
			args:   []uintptr{uintptr(fd), addressOf(event), 1, limit(l), maskOfCall(), signalMaskSize},
			wake:   writingTo(pipe[1]),
			output: func(*caller) any { return *event },
		}
	}
}

// submitPoll starts an asynchronous request that ends when a descriptor can be read.
func submitPoll(fd int) (context uintptr, result any) {
	const poll = 5 // IOCB_CMD_POLL
	systemCall(unix.SYS_IO_SETUP).with(1, addressOf(&context))
	request := addressOf(&[8]uint64{2: poll | uint64(fd)<<32, 3: unix.POLLIN}) // struct iocb
	return context, systemCall(unix.SYS_IO_SUBMIT).with(context, 1, addressOf(&request))
}

func prepareDiskEvents(l timeLimit) preparedCall {
	if l == invalidLimit {
		l = 0
	}
	pipe := newPipe()
	context, _ := submitPoll(pipe[0])
	return preparedCall{args: []uintptr{context, 1, 1, addressOf(new([4]uint64)), l.timespec()}, wake: writingTo(pipe[1])}
}

func prepareSignalWait(l timeLimit) preparedCall {
	return preparedCall{
		args: []uintptr{addressOf(new(uint64(1) << (unix.SIGPWR - 1))), 0, l.timespec(), signalMaskSize},
		wake: func(tid int) { must(0, unix.Tgkill(os.Getpid(), tid, unix.SIGPWR)) },
	}
}

func prepareSemaphore(l timeLimit) preparedCall {
	id, created := systemCall(unix.SYS_SEMGET).with(unix.IPC_PRIVATE, 1, 0o600).(uintptr)
	if !created {
		id = signedArgument(-1)
	}
	adding := func(amount int16) uintptr { return addressOf(&[3]int16{1: amount}) } // struct sembuf
	return preparedCall{
		args:    []uintptr{id, adding(-1), 1, l.timespec()},
		wake:    func(int) { systemCall(unix.SYS_SEMOP).with(id, adding(1), 1) },
		release: func() { systemCall(unix.SYS_SEMCTL).with(id, 0, unix.IPC_RMID) },
	}
}

// queueing prepares a call on a message queue with room for one message.
func queueing(messages int, opposite systemCall) preparation {
	return func(l timeLimit) preparedCall {
		name := addressOfText(fmt.Sprint("pestle-test-", rand.Uint64()))
		attributes := addressOf(&[8]int64{1: 1, 2: 1}) // struct mq_attr
		queue, _ := systemCall(unix.SYS_MQ_OPEN).with(name, unix.O_CREAT|unix.O_RDWR, 0o600, attributes).(uintptr)
		systemCall(unix.SYS_MQ_UNLINK).with(name)
		message := addressOf(new(byte))
		for range messages {
			systemCall(unix.SYS_MQ_TIMEDSEND).with(queue, message, 1)
		}
		return preparedCall{
			args: []uintptr{queue, message, 1, 0, l.on(unix.CLOCK_REALTIME)},
			wake: func(int) { opposite.with(queue, message, 1) },
		}
	}
}

func wakingFutex(word uintptr) func(int) {
	return func(int) { systemCall(unix.SYS_FUTEX).with(word, futexWake, 1) }
}

func onFutex(operation uintptr, clock int32) preparation {
	const anyBits = 1<<32 - 1
	return func(l timeLimit) preparedCall {
		owner := uint32(unix.Gettid())
		word := addressOf(new(owner))
		limit := l.on(clock)
		if operation == futexWait {
			limit = l.timespec()
		}
		call := preparedCall{args: []uintptr{word, operation, uintptr(owner), limit, addressOf(new(uint32)), anyBits}}
		if operation == futexWait || operation&^futexWallClock == futexWaitBitset {
			call.wake = wakingFutex(word)
		}
		return call
	}
}

func prepareFutexVector(l timeLimit) preparedCall {
	const has32Bits = 2
	word := addressOf(new(uint32))
	vector := addressOf(&[3]uintptr{0, word, has32Bits}) // struct futex_waitv
	return preparedCall{args: []uintptr{vector, 1, 0, l.on(unix.CLOCK_MONOTONIC), unix.CLOCK_MONOTONIC}, wake: wakingFutex(word)}
}

// These functions return the arguments after the socket, with which a call transfers one byte.

func inBuffer() []uintptr { return []uintptr{addressOf(new(byte)), 1} }
func inPipe() []uintptr   { return []uintptr{0, uintptr(newPipe()[1]), 0, 1} }

func inFile() []uintptr {
	return []uintptr{uintptr(must(unix.Open("/proc/self/exe", unix.O_RDONLY, 0))), 0, 1}
}

func inVector() []uintptr {
	return []uintptr{addressOf(&unix.Iovec{Base: new(byte), Len: 1}), 1, signedArgument(-1)}
}

func inMessage(flagsOrCount uintptr) func() []uintptr {
	return func() []uintptr {
		headers := &[2]unix.Msghdr{{Iov: &unix.Iovec{Base: new(byte), Len: 1}, Iovlen: 1}} // with room for a struct mmsghdr
		return []uintptr{addressOf(headers), flagsOrCount}
	}
}

func receiving(data func() []uintptr) preparation {
	return func(l timeLimit) preparedCall {
		ends := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0))
		return preparedCall{args: append([]uintptr{l.setOn(ends[0], unix.SO_RCVTIMEO)}, data()...), wake: writingTo(ends[1])}
	}
}

func transmitting(data func() []uintptr) preparation {
	return func(l timeLimit) preparedCall {
		ends := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET, 0)) // a full stream may still take a page
		must(0, unix.SetsockoptInt(ends[0], unix.SOL_SOCKET, unix.SO_SNDBUF, 1))
		const reserved = 32
		largest := make([]byte, must(unix.GetsockoptInt(ends[0], unix.SOL_SOCKET, unix.SO_SNDBUF))-reserved)
		must(0, unix.Send(ends[0], largest, unix.MSG_DONTWAIT))
		return preparedCall{
			args: append([]uintptr{l.setOn(ends[0], unix.SO_SNDTIMEO)}, data()...),
			wake: func(int) { must(unix.Read(ends[1], largest)) },
		}
	}
}

func newLocalSocket() int { return must(unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)) }

// listenForOne returns a socket at which only one connection can wait, and a function that connects to it.
func listenForOne() (listener int, connect func(int)) {
	listener = newLocalSocket()
	must(0, unix.Bind(listener, &unix.SockaddrUnix{})) // the kernel chooses a name
	must(0, unix.Listen(listener, 0))
	return listener, func(int) { must(0, unix.Connect(newLocalSocket(), must(unix.Getsockname(listener)))) }
}

func prepareAccept(l timeLimit) preparedCall {
	listener, connect := listenForOne()
	return preparedCall{args: []uintptr{l.setOn(listener, unix.SO_RCVTIMEO), 0}, wake: connect, opens: true}
}

func prepareConnect(l timeLimit) preparedCall {
	listener, connect := listenForOne()
	connect(0)
	address, size := addressOf(new(unix.RawSockaddrUnix)), uint32(unix.SizeofSockaddrUnix)
	systemCall(unix.SYS_GETSOCKNAME).with(uintptr(listener), address, addressOf(&size))
	return preparedCall{
		args: []uintptr{l.setOn(newLocalSocket(), unix.SO_SNDTIMEO), address, uintptr(size)},
		wake: func(int) { systemCall(unix.SYS_ACCEPT).with(uintptr(listener)) },
	}
}

func prepareFIFO(timeLimit) preparedCall {
	path := newPath()
	must(0, unix.Mkfifo(path, 0o600))
	return preparedCall{
		args:  []uintptr{0, addressOfText(path), unix.O_RDONLY},
		wake:  func(int) { must(unix.Open(path, unix.O_WRONLY, 0)) },
		opens: true,
	}
}

func prepareTee(timeLimit) preparedCall {
	from, to := newPipe(), newPipe()
	return preparedCall{args: []uintptr{uintptr(from[0]), uintptr(to[1]), 1}, wake: writingTo(from[1])}
}
