package tracer

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/seccomp"
	"pestle/internal/filepoint"
)

// This file reports the operations of a broker on the files of its data directory.

// absent stands for an argument that a call does not have.
const absent = -1

// fileCalls holds the system calls that are traced for Options.Files, by number.
var fileCalls = map[int64]handler{
	unix.SYS_OPENAT:          opensFile(0, 1),
	unix.SYS_OPENAT2:         (*service).enterOpenAt2,
	unix.SYS_READ:            usesFile(filepoint.Read, 0),
	unix.SYS_READV:           usesFile(filepoint.Read, 0),
	unix.SYS_PREAD64:         usesFile(filepoint.Read, 0),
	unix.SYS_PREADV:          usesFile(filepoint.Read, 0),
	unix.SYS_PREADV2:         usesFile(filepoint.Read, 0),
	unix.SYS_GETDENTS64:      usesFile(filepoint.Read, 0),
	unix.SYS_WRITE:           writesFile(plainBuffer, shortenPlain, absent, absent),
	unix.SYS_WRITEV:          writesFile(vectorBuffers, shortenVector, absent, absent),
	unix.SYS_PWRITE64:        writesFile(plainBuffer, shortenPlain, 3, absent),
	unix.SYS_PWRITEV:         writesFile(vectorBuffers, shortenVector, 3, absent),
	unix.SYS_PWRITEV2:        writesFile(vectorBuffers, shortenVector, 3, 5),
	unix.SYS_SENDFILE:        copiesFile(1, 0, absent, 3),
	unix.SYS_COPY_FILE_RANGE: copiesFile(0, 2, 3, 4),
	unix.SYS_SPLICE:          copiesFile(0, 2, 3, 4),
	unix.SYS_SYNC_FILE_RANGE: (*service).enterSyncRange,
	unix.SYS_MSYNC:           (*service).enterSyncMapping,
	unix.SYS_SYNC:            (*service).enterSyncFileSystem,
	unix.SYS_SYNCFS:          (*service).enterSyncFileSystem,
	unix.SYS_IO_SUBMIT:       (*service).enterSyncAll,
	unix.SYS_FSYNC:           usesFile(filepoint.Sync, 0),
	unix.SYS_FDATASYNC:       usesFile(filepoint.Sync, 0),
	unix.SYS_FALLOCATE:       usesFile(filepoint.Allocate, 0),
	unix.SYS_FTRUNCATE:       (*service).enterResize,
	unix.SYS_MMAP:            usesFile(filepoint.Map, 4),
	unix.SYS_TRUNCATE:        namesFile(filepoint.Truncate, noDirectory, 0),
	unix.SYS_MKDIRAT:         namesFile(filepoint.Create, 0, 1),
	unix.SYS_LINKAT:          namesFile(filepoint.Create, 2, 3),
	unix.SYS_SYMLINKAT:       namesFile(filepoint.Create, 1, 2),
	unix.SYS_RENAMEAT:        renamesFile(0, 1, 2, 3),
	unix.SYS_RENAMEAT2:       renamesFile(0, 1, 2, 3),
	unix.SYS_UNLINKAT:        (*service).enterUnlinkAt,
}

// fileRules returns the rules of the filter that stops a broker at the calls in the table.
func fileRules() (rules []seccomp.Rule) {
	for _, number := range slices.Sorted(maps.Keys(fileCalls)) {
		rule := seccomp.Rule{Call: number}
		if number == unix.SYS_MMAP {
			rule.If = append(rule.If, seccomp.OneOf(3, unix.MAP_SHARED, unix.MAP_SHARED))
		}
		rules = append(rules, rule)
	}
	return rules
}

// ignoresFiles reports whether the harness has no use for a broker's calls at the moment.
func (s *service) ignoresFiles() bool { return s.data != nil && !s.asking }

// askAboutFile reports a call, and makes the thread wait for the harness's answer.
func (s *service) askAboutFile(th *thread, e Event) {
	e.Op = FileCall
	e.Medium = File
	e.PID = th.process.pid
	e.TID = th.tid
	e.Waiting = true
	e.OnMessages = s.data.messages.observe(e)
	th.waiting = s.send(e)
}

// inspectPath reports whether a path exists, and whether it is a directory.
func inspectPath(path string) (exists, isDirectory bool) {
	var status unix.Stat_t
	err := unix.Stat(path, &status)
	return err == nil, status.Mode&unix.S_IFMT == unix.S_IFDIR
}

// usesFile handles a call on the descriptor in the given argument.
func usesFile(op filepoint.Op, descriptor int) handler {
	return func(s *service, th *thread, args arguments) {
		if op == filepoint.Read && s.skipsReads {
			return
		}
		e := s.data.describe(th.tid, args[descriptor])
		if e.Target == "" {
			return
		}
		e.FileOp = op
		if _, isDirectory := inspectPath(e.Handle); op == filepoint.Sync && isDirectory {
			e.FileOp = filepoint.SyncDir
		}
		s.askAboutFile(th, e)
	}
}

// enterResize handles ftruncate.
func (s *service) enterResize(th *thread, args arguments) {
	if e := s.data.describe(th.tid, args[0]); e.Target != "" {
		e.FileOp, e.Offset = filepoint.Truncate, int64(args[1])
		s.askAboutFile(th, e)
	}
}

// enterSyncRange handles sync_file_range, which flushes neither metadata nor the disk's cache.
func (s *service) enterSyncRange(th *thread, args arguments) {
	if e := s.data.describe(th.tid, args[0]); e.Target != "" {
		e.FileOp, e.OnlyWritesBack = filepoint.Sync, true
		e.IsHint = args[3]&(unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WAIT_AFTER) == 0
		s.askAboutFile(th, e)
	}
}

func (s *service) enterSyncMapping(th *thread, args arguments) {
	if args[2]&unix.MS_SYNC == 0 { // Linux then does nothing
		return
	}
	if e := s.data.describeMapping(th.tid, args[0]); e.Target != "" {
		e.FileOp = filepoint.Sync
		s.askAboutFile(th, e)
	}
}

// enterSyncAll handles a call that may sync any file.
func (s *service) enterSyncAll(th *thread, _ arguments) {
	s.askAboutFile(th, Event{FileOp: filepoint.SyncAll, Target: "."})
}

func (s *service) enterSyncFileSystem(th *thread, _ arguments) {
	s.askAboutFile(th, Event{FileOp: filepoint.SyncAll, Target: ".", SyncsFileSystem: true})
}

// writesFile handles a write whose offset and flags, if it has them, are in the given arguments.
func writesFile(buffers layout, shorten shortener, offset, flags int) handler {
	return func(s *service, th *thread, args arguments) {
		e := s.data.describe(th.tid, args[0])
		if e.Target == "" {
			return
		}
		e.FileOp = filepoint.Write
		parts := buffers(th.tid, args)
		for _, part := range parts {
			e.Size += part.Len
		}
		if e.Size <= 0 {
			return
		}
		e.OnMessages = s.data.messages.writesFirstMessage(th.tid, e, parts)
		if offset != absent && args[offset] != math.MaxUint64 {
			e.Paged = true
			e.Offset = int64(args[offset])
		}
		if flags != absent {
			e.Syncs = args[flags]&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0
			e.Appends = args[flags]&unix.RWF_APPEND != 0
		}
		e.Divisible = e.Size > 1
		th.shorten = func() func() { return shorten(th.tid, args, (e.Size+1)/2) }
		s.askAboutFile(th, e)
	}
}

// copiesFile handles a call that reads from one descriptor and writes to another. The other numbers
// are those of the arguments with the address of the write's offset, and with the most bytes to copy.
func copiesFile(source, destination, offset, size int) handler {
	return func(s *service, th *thread, args arguments) {
		read, write := s.data.describe(th.tid, args[source]), s.data.describe(th.tid, args[destination])
		read.FileOp, write.FileOp = filepoint.Read, filepoint.Write
		write.Size = int(min(args[size], math.MaxInt32))
		if offset != absent && args[offset] != 0 {
			write.Paged = true
			write.Offset = int64(peekWord(th.tid, args[offset]))
		}
		writes := write.Target != "" && write.Size > 0
		write.OnMessages = writes && s.data.messages.holds(read)
		if read.Target == "" {
			if writes {
				s.askAboutFile(th, write)
			}
			return
		}
		s.askAboutFile(th, read)
		if writes && th.waiting {
			th.nextQuestion = &write
		}
	}
}

// peekWord returns the 64 bits at an address, or 0 if they cannot be read.
func peekWord(tid int, address uint64) uint64 {
	var word [8]byte
	copy(word[:], peek(tid, address, len(word)))
	return binary.NativeEndian.Uint64(word[:])
}

// namesFile handles a call on the path in the given arguments. A call that will fail anyway is no point.
func namesFile(op filepoint.Op, directory, name int) handler {
	return func(s *service, th *thread, args arguments) {
		path := pathArgument(th.tid, args, directory, name)
		inside := s.data.relative(path)
		if inside == "" {
			return
		}
		exists, _ := inspectPath(path)
		mustExist := op != filepoint.Create
		if exists == mustExist {
			s.askAboutFile(th, Event{FileOp: op, Target: inside})
		}
	}
}

// renamesFile handles a rename of a file that exists.
func renamesFile(oldDirectory, oldName, directory, name int) handler {
	return func(s *service, th *thread, args arguments) {
		inside := s.data.relative(pathArgument(th.tid, args, directory, name))
		source := pathArgument(th.tid, args, oldDirectory, oldName)
		exists, _ := inspectPath(source)
		if inside != "" && exists {
			movesMessages := s.data.messages.holds(Event{Target: s.data.relative(source)})
			s.askAboutFile(th, Event{FileOp: filepoint.Rename, Target: inside, OnMessages: movesMessages})
		}
	}
}

// opensFile handles an open, whose flags follow its path.
func opensFile(directory, name int) handler {
	return func(s *service, th *thread, args arguments) {
		s.enterOpen(th, pathArgument(th.tid, args, directory, name), args[name+1])
	}
}

// enterOpenAt2 handles openat2, whose third argument points to the flags.
func (s *service) enterOpenAt2(th *thread, args arguments) {
	s.enterOpen(th, pathArgument(th.tid, args, 0, 1), peekWord(th.tid, args[2]))
}

func (s *service) enterOpen(th *thread, path string, flags uint64) {
	inside := s.data.relative(path)
	if inside == "" {
		return
	}
	switch exists, _ := inspectPath(path); {
	case exists && flags&unix.O_TRUNC != 0:
		s.askAboutFile(th, Event{FileOp: filepoint.Truncate, Target: inside})
	case exists:
		s.askAboutFile(th, Event{FileOp: filepoint.Open, Target: inside})
	case flags&unix.O_CREAT != 0:
		s.askAboutFile(th, Event{FileOp: filepoint.Create, Target: inside})
	}
}

// enterUnlinkAt leaves out the calls with which a library finds out whether a name is a directory.
func (s *service) enterUnlinkAt(th *thread, args arguments) {
	_, isDirectory := inspectPath(pathArgument(th.tid, args, 0, 1))
	expectsDirectory := args[2]&unix.AT_REMOVEDIR != 0
	if isDirectory == expectsDirectory {
		namesFile(filepoint.Remove, 0, 1)(s, th, args)
	}
}
