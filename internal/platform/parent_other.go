//go:build !linux

package platform

import "syscall"

const hasParentDeathSignal = false

// KillWithParent returns attr unchanged, because only Linux has a parent-death
// signal. The child must call ExitWithParent.
func KillWithParent(attr *syscall.SysProcAttr) *syscall.SysProcAttr { return attr }
