package tracer

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// borrowable has the numbers of the capabilities that a launcher may have only for itself.
var borrowable = map[string]uintptr{"SYS_PTRACE": unix.CAP_SYS_PTRACE, "KILL": unix.CAP_KILL, "DAC_OVERRIDE": unix.CAP_DAC_OVERRIDE}

// dropBorrowed carries out Options.Borrowed, for the calling thread and all that it executes.
func dropBorrowed(o Options) error {
	if o.DropPtrace {
		o.Borrowed = append([]string{"SYS_PTRACE"}, o.Borrowed...)
	}
	for _, name := range o.Borrowed {
		number, known := borrowable[name]
		if !known {
			return fmt.Errorf("give up CAP_%s: a launcher borrows only SYS_PTRACE, KILL and DAC_OVERRIDE", name)
		}
		if err := dropCapability(number); err != nil {
			return fmt.Errorf("give up CAP_%s: %w", name, err)
		}
	}
	return nil
}

// dropCapability gives up a capability whose number is below 32.
func dropCapability(number uintptr) error {
	bit := uint32(1) << number
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	err := unix.Capget(&header, &sets[0])
	// Root regains the bounding set at each exec. Only CAP_SETPCAP can change that set.
	stillBound := unix.Prctl(unix.PR_CAPBSET_DROP, number, 0, 0, 0) != nil
	if err == nil && stillBound && sets[0].Permitted&bit != 0 {
		err = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	}
	if err != nil {
		return err
	}
	sets[0].Effective &^= bit
	sets[0].Permitted &^= bit
	sets[0].Inheritable &^= bit
	return unix.Capset(&header, &sets[0])
}
