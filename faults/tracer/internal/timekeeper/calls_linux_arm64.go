package timekeeper

import "golang.org/x/sys/unix"

// A stop makes these calls fail, and no other filter traps them. They are trapped only so that they
// can be repeated; see hidesFirstArgument.
func init() {
	for _, number := range []int64{unix.SYS_SEMOP, unix.SYS_RECVMMSG, unix.SYS_PREADV2} {
		calls[number] = trap(nil)
	}
}
