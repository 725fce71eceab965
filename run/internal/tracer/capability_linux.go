package tracer

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// dropPtrace carries out Options.DropPtrace, for the calling thread and all that it executes.
func dropPtrace(o Options) error {
	if !o.DropPtrace {
		return nil
	}
	const bit = 1 << unix.CAP_SYS_PTRACE
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	err := unix.Capget(&header, &sets[0])
	// Root regains the bounding set at each exec. Only CAP_SETPCAP can change that set.
	stillBound := unix.Prctl(unix.PR_CAPBSET_DROP, unix.CAP_SYS_PTRACE, 0, 0, 0) != nil
	if err == nil && stillBound && sets[0].Permitted&bit != 0 {
		err = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	}
	if err == nil {
		sets[0].Effective &^= bit
		sets[0].Permitted &^= bit
		sets[0].Inheritable &^= bit
		err = unix.Capset(&header, &sets[0])
	}
	if err != nil {
		return fmt.Errorf("give up CAP_SYS_PTRACE: %w", err)
	}
	return nil
}
