//go:build linux

package mount

import (
	"log"
	"strings"
	"syscall"
	"testing"

	"github.com/hanwen/go-fuse/v2/fuse"
)

func TestTheLibrarysLogLacksOnlyForcedUnmounts(t *testing.T) {
	var shown strings.Builder
	logger := log.New(libraryLog{&shown}, "", 0)
	logger.Printf("Failed to read from fuse conn: %v", fuse.Status(syscall.ECONNABORTED))
	logger.Printf("writer: Write/Writev failed, err: %v. opcode: FSYNC", fuse.ENOENT)
	logger.Print("panic in FS handler")
	if shown.String() != "panic in FS handler\n" {
		t.Errorf("the log is %q", shown.String())
	}
}
