package fileops

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/internal/filepoint"
)

func (b *broker) calls(t *testing.T, script string) string {
	var calls []string
	b.run(t, script, func(c Call) Answer {
		calls = append(calls, string(c.Op)+" "+c.Path)
		return Proceed
	})
	return strings.Join(calls, "; ")
}

func TestReportedOperations(t *testing.T) {
	for script, want := range map[string]string{
		"open old; read":                            "open old; read old",
		"open .; list; fsync":                       "open .; read .; sync-dir .",
		"create a; write x; pwrite x 3; writev x,y": "create a; write a; write a; write a",
		"create old; fsync; fdatasync; fallocate":   "open old; sync old; sync old; allocate old",
		"replace old; ftruncate; truncate old":      "truncate old; truncate old; truncate old",
		"mkdir d; open d; mkdirat e; rmdir d/e":     "create d; open d; create d/e; remove d/e",
		"link old a; rename a b; unlink b":          "create a; rename b; remove b",
		"create a; rename a b; write x":             "create a; rename b; write b",
		"open old; map private; map shared":         "open old; map old",
		"openat2 a; symlink a b":                    "create a; create b",
		"create old; msync; writeback; syncfs":      "open old; map old; sync old; sync old; sync-all .",
		"create a; copy old; sendfile old":          "create a; open old; read old; write a; open old; read old; write a",

		// A descriptor follows its file.
		"create a; link a b; unlink a; write x; rename b c; fsync": "create a; create b; remove a; write b; rename c; sync c",
		"tmpfile a; write x":          "open .; create a; write a",
		"create a; unlink a; write x": "create a; remove a; write a(unlinked)",

		// Calls that fail anyway, change nothing or concern other files are no points.
		"open none; unlink none; mkdir old; rmdir old; rename none a": "",
		"create a; write":                     "create a",
		"create ../broker-10; write x; fsync": "",
	} {
		if got := newBroker(t).calls(t, script); got != want {
			t.Errorf("%s\n got %s\nwant %s", script, got, want)
		}
	}
}

func TestReadsAreReportedOnlyIfAFaultWaitsForOne(t *testing.T) {
	for points, want := range map[string]string{
		"":               "",
		"write *":        "open old; sync old",
		"write *,read *": "open old; read old; sync old",
	} {
		b := newBroker(t)
		b.gate = &Gate{}
		b.gate.Await(strings.FieldsFunc(points, func(c rune) bool { return c == ',' }))
		if got := b.calls(t, "open old; read; fsync"); got != want {
			t.Errorf("waiting for %q: got %q, want %q", points, got, want)
		}
	}
}

func TestDataDirectoryBehindASymbolicLink(t *testing.T) {
	b := newBroker(t)
	must(0, os.Rename(b.data, b.data+".real"))
	must(0, os.Symlink(b.data+".real", b.data))
	if got, want := b.calls(t, "open "+b.data+"/old; read"), "open old; read old"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFailures(t *testing.T) {
	for _, c := range []struct {
		fault                  filepoint.Fault
		at                     filepoint.Op
		script, printed, files string
	}{
		{filepoint.Error, filepoint.Open, "open old; open old; read", "EMFILE", "old=0123"},
		{filepoint.Error, filepoint.Read, "open old; read; read", "EIO", "old=0123"},
		{filepoint.Error, filepoint.Create, "create a; create b", "EIO", "b= old=0123"},
		{filepoint.Error, filepoint.Write, "append old; write a; write b", "EIO 1", "old=0123b"},
		{filepoint.Error, filepoint.SyncDir, "open .; fsync; fsync", "EIO", "old=0123"},
		{filepoint.Error, filepoint.Rename, "rename old a", "EIO", "old=0123"},
		{filepoint.Error, filepoint.Truncate, "replace old", "EIO", "old=0123"},
		{filepoint.Error, filepoint.Allocate, "create old; fallocate", "EIO", "old=0123"},
		{filepoint.Error, filepoint.Remove, "unlink old", "EIO", "old=0123"},
		{filepoint.LostSync, filepoint.Sync, "open old; fsync; fsync", "EIO", "old=0123"},

		{filepoint.ShortWrite, filepoint.Write, "append old; write abcd; write cd; write ef", "2 ENOSPC 2", "old=0123abef"},
		{filepoint.ShortWrite, filepoint.Write, "create old; pwrite abc 1; create p; write x", "2 1", "old=0ab3 p=x"},
		{filepoint.ShortWrite, filepoint.Write, "append old; writev a,bcde,f; writev; writev", "3 ENOSPC 6", "old=0123abcabcdef"},
		{filepoint.ShortWrite, filepoint.Write, "append old; writev ab,cd", "2", "old=0123ab"},
		{filepoint.ShortWrite, filepoint.Write, "append old; write a; write b", "EIO 1", "old=0123b"},

		{filepoint.DiskFull, filepoint.Write, "append old; write a; fallocate; fsync; mkdir d; rename old a", "ENOSPC ENOSPC ENOSPC", "a=0123"},

		{filepoint.Kill, filepoint.Rename, "append old; write a; rename old a", "1 signal: killed", "old=0123a"},
		{filepoint.TornWrite, filepoint.Write, "append old; write abcd; write ef", "signal: killed", "old=0123ab"},
	} {
		b := newBroker(t)
		failure := Failure{Fault: c.fault}
		reached := false
		printed := b.run(t, c.script, func(call Call) Answer {
			reached = reached || call.Op == c.at
			if !reached {
				return Proceed
			}
			answer := failure.Answer(call)
			if answer == Hold {
				go b.kill()
			}
			return answer
		})
		if printed != c.printed {
			t.Errorf("%s in %q: the results are %q, want %q", c.fault, c.script, printed, c.printed)
		}
		if got := b.files(); got != c.files {
			t.Errorf("%s in %q: the files are %q, want %q", c.fault, c.script, got, c.files)
		}
	}
}

func TestCallsOnFilesThatHoldMessages(t *testing.T) {
	for script, want := range map[string]string{
		"create pid; write 17; fsync; append old; write producer-1-7": "",
		"replace log-1; write x; fsync":                               "truncate log-1; write log-1; sync log-1",
		"unlink log-1; create log-1; write x":                         "remove log-1; create log-1; write log-1",
		"create new; write head; writev x,PSTL; fsync; rename new a":  "write new; sync new; rename a",
		"create new; copy log-1":                                      "open log-1; read log-1; write new",
		"open log-1; create log-2; fallocate; write x; create l":      "open log-1; create log-2; allocate log-2",
	} {
		b := newBroker(t)
		must(0, os.WriteFile(filepath.Join(b.data, "log-1"), []byte("PSTL\x01"), 0o644))
		var calls []string
		b.run(t, script, func(c Call) Answer {
			if c.OnMessages() {
				calls = append(calls, filepoint.CallName(c.Op, c.Path))
			}
			return Proceed
		})
		if got := strings.Join(calls, "; "); got != want {
			t.Errorf("%s\n got %s\nwant %s", script, got, want)
		}
	}
}

func TestOnlySyncsOfTheFileSystemAreReportedOnRequest(t *testing.T) {
	b := newBroker(t)
	b.onlySyncs = true
	var seen []bool
	b.run(t, "create a; write x; fsync; syncfs", func(c Call) Answer {
		seen = append(seen, c.SyncsFileSystem)
		return Proceed
	})
	if !slices.Equal(seen, []bool{true}) {
		t.Errorf("the reported calls sync the file system: %v, want one that does", seen)
	}
}
