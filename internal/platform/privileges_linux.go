package platform

import "golang.org/x/sys/unix"

// Privileged reports whether this process may create namespaces and mount file systems. Root may not in
// a container that lacks the capability CAP_SYS_ADMIN.
func Privileged() bool {
	var sets [2]unix.CapUserData
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return err == nil && sets[0].Effective&(1<<unix.CAP_SYS_ADMIN) != 0
}
