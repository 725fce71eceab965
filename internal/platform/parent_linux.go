package platform

import "syscall"

const hasParentDeathSignal = true

// KillWithParent makes the kernel kill the child when the thread that starts it
// ends, and returns attr.
func KillWithParent(attr *syscall.SysProcAttr) *syscall.SysProcAttr {
	attr.Pdeathsig = syscall.SIGKILL
	return attr
}
