package durability

import (
	"bytes"
	"slices"
)

// Call is what a step does.
type Call int

// The calls. Each acts on Step.File, apart from SyncDirectory, SyncFileSystem and Kill.
const (
	Create         Call = iota // create an empty file
	Write                      // pwrite
	WriteDSync                 // pwrite to a descriptor with O_DSYNC
	WriteRWFDSync              // pwritev2 with RWF_DSYNC
	WriteDirect                // pwrite to a descriptor with O_DIRECT
	Store                      // store into a shared mapping
	Msync                      // msync the mapping of the last Store
	Fsync                      // fsync
	Fdatasync                  // fdatasync
	FailedFsync                // an fsync that the implementation makes fail; always the first sync of its case
	SyncRange                  // sync_file_range, which waits for the whole file
	SyncDirectory              // fsync the directory
	SyncFileSystem             // syncfs
	Close                      // close the file
	Rename                     // rename the file to Step.To
	Unlink                     // remove the name
	Truncate                   // shorten the file to Step.Offset bytes
	Kill                       // the process dies, and another one carries out the remaining steps
)

// Step is one call of a case.
type Step struct {
	Call   Call
	File   string
	To     string
	Offset int64 // in bytes
	Data   []byte
}

// Files holds the content of each file of a directory, by name.
type Files map[string][]byte

// The names of all files that the cases use.
const (
	Log   = "log"   // it starts with the content A
	Other = "other" // no case changes it
	New   = "new"   // it does not exist at the start
)

// page is the length of B in bytes. It is aligned as O_DIRECT requires.
const page = 4096

var (
	contentA = bytes.Repeat([]byte("A"), 2*page)
	contentB = bytes.Repeat([]byte("B"), page)
	contentC = bytes.Repeat([]byte("C"), page)

	appended    = slices.Concat(contentA, contentB)
	overwritten = slices.Concat(contentA[:page], contentB)
)

// Initial returns the files that are durable before the first step of each case.
func Initial() Files { return Files{Log: bytes.Clone(contentA), Other: bytes.Clone(contentC)} }

// Case is a program, and the rule for what a power loss leaves of it.
type Case struct {
	Name  string
	Steps []Step

	survives claim // holds after every power loss
	atRisk   claim // holds without a power loss, and fails after some; the zero claim if nothing is at risk
}

// Has reports whether a step of the case makes the call.
func (c Case) Has(call Call) bool {
	return slices.ContainsFunc(c.Steps, func(s Step) bool { return s.Call == call })
}

// claim is a statement about the files.
type claim struct {
	what  string
	holds func(Files) bool
}

func logIs(what string, contents ...[]byte) claim {
	return claim{what, func(f Files) bool {
		return slices.ContainsFunc(contents, func(content []byte) bool { return bytes.Equal(f[Log], content) })
	}}
}

func logStartsWith(what string, start []byte) claim {
	return claim{what, func(f Files) bool { return bytes.HasPrefix(f[Log], start) }}
}

func exists(what, name string, want bool) claim {
	return claim{what, func(f Files) bool {
		_, found := f[name]
		return found == want
	}}
}

// Cases returns the table.
func Cases() []Case { return slices.Concat(appends(), overwrites(), changesOfNames()) }

func on(call Call, file string) Step { return Step{Call: call, File: file} }

func appends() []Case {
	b := func(call Call) Step { return Step{Call: call, File: Log, Offset: 2 * page, Data: contentB} }
	c := Step{Call: Write, File: Log, Offset: 3 * page, Data: contentC}
	keepsA, keepsAB, risksB := logStartsWith("A", contentA), logIs("A and B", appended), logIs("B", appended)
	return []Case{
		{"append B", []Step{b(Write)}, keepsA, risksB},
		{"append B, close", []Step{b(Write), on(Close, Log)}, keepsA, risksB},
		{"append B, kill, restart", []Step{b(Write), {Call: Kill}, on(Close, Log)}, keepsA, risksB},
		{"append B, sync_file_range", []Step{b(Write), on(SyncRange, Log)}, keepsA, risksB},
		{"append B, failed fsync, fsync", []Step{b(Write), on(FailedFsync, Log), on(Fsync, Log)}, keepsA, risksB},
		{"append B, fsync", []Step{b(Write), on(Fsync, Log)}, keepsAB, claim{}},
		{"append B, fdatasync", []Step{b(Write), on(Fdatasync, Log)}, keepsAB, claim{}},
		{"append B, syncfs", []Step{b(Write), {Call: SyncFileSystem}}, keepsAB, claim{}},
		{"append B with O_DSYNC", []Step{b(WriteDSync)}, keepsAB, claim{}},
		{"append B with RWF_DSYNC", []Step{b(WriteRWFDSync)}, keepsAB, claim{}},
		{
			"append B, fsync, append C", []Step{b(Write), on(Fsync, Log), c},
			logStartsWith("A and B", appended), logIs("C", slices.Concat(appended, contentC)),
		},
		{
			"append B, append C with RWF_DSYNC", []Step{b(Write), {Call: WriteRWFDSync, File: Log, Offset: c.Offset, Data: contentC}},
			claim{"A and C", func(f Files) bool { return keepsA.holds(f) && bytes.HasSuffix(f[Log], contentC) }}, logStartsWith("B", appended),
		},
	}
}

func overwrites() []Case {
	b := func(call Call) Step { return Step{Call: call, File: Log, Offset: page, Data: contentB} }
	keepsRest := claim{"the rest of A", func(f Files) bool {
		return len(f[Log]) == len(contentA) && bytes.HasPrefix(f[Log], contentA[:page])
	}}
	keepsB, risksB := logIs("B, and the rest of A", overwritten), logIs("B", overwritten)
	return []Case{
		{"overwrite with B", []Step{b(Write)}, keepsRest, risksB},
		{"overwrite with B, sync_file_range", []Step{b(Write), on(SyncRange, Log)}, keepsRest, risksB},
		{"overwrite with B through O_DIRECT", []Step{b(WriteDirect)}, keepsRest, risksB},
		{"overwrite with B through O_DIRECT, fdatasync", []Step{b(WriteDirect), on(Fdatasync, Log)}, keepsB, claim{}},
		{"store B through mmap", []Step{b(Store)}, keepsRest, risksB},
		{"store B through mmap, msync", []Step{b(Store), on(Msync, Log)}, keepsB, claim{}},
		{
			"truncate", []Step{{Call: Truncate, File: Log, Offset: page}},
			logStartsWith("the rest of A", contentA[:page]), logIs("the truncation", contentA[:page]),
		},
	}
}

func changesOfNames() []Case {
	create, write, sync := on(Create, New), Step{Call: Write, File: New, Data: contentB}, on(Fsync, New)
	rename, syncDirectory := Step{Call: Rename, File: New, To: Log}, Step{Call: SyncDirectory}
	keepsNew := claim{"the new name, and B", func(f Files) bool { return bytes.Equal(f[New], contentB) }}
	keepsOther := exists("other files", Other, true)
	return []Case{
		{"create, write B, fsync", []Step{create, write, sync}, logIs("A", contentA), exists("the new name", New, true)},
		{"create, write B, fsync, sync the directory", []Step{create, write, sync, syncDirectory}, keepsNew, claim{}},
		{
			"rename synced B over A", []Step{create, write, sync, rename},
			logIs("A or B, whole", contentA, contentB), logIs("the rename", contentB),
		},
		{"rename synced B over A, sync the directory", []Step{create, write, sync, rename, syncDirectory}, logIs("B", contentB), claim{}},
		{
			"rename unsynced B over A, sync the directory", []Step{create, write, rename, syncDirectory},
			exists("the name", Log, true), logIs("both A and B", contentA, contentB),
		},
		{"unlink", []Step{on(Unlink, Log)}, keepsOther, exists("the removal", Log, false)},
		{"unlink, sync the directory", []Step{on(Unlink, Log), syncDirectory}, exists("the removal", Log, false), claim{}},
	}
}
