//go:build linux

package mount

import (
	"io"
	"regexp"
)

// aboutUnmount matches what the FUSE library logs when a forced unmount ends its connection:
// ECONNABORTED from a read, and ENOENT or ENODEV from a reply that comes too late.
var aboutUnmount = regexp.MustCompile(`Failed to read from fuse conn: 103=|Write/Writev failed, err: (2|19)=`)

// libraryLog passes on the FUSE library's log, except what every power loss causes.
type libraryLog struct{ to io.Writer }

func (l libraryLog) Write(entry []byte) (int, error) {
	if aboutUnmount.Match(entry) {
		return len(entry), nil
	}
	return l.to.Write(entry)
}
