// Package seccomp builds and installs the filters that stop a traced thread at chosen system calls.
// A filter is no sandbox: it allows every call that no rule names.
//
//	err := seccomp.Install([]seccomp.Rule{
//		{Call: unix.SYS_WRITE},
//		{Call: unix.SYS_POLL, If: []seccomp.Condition{seccomp.Positive(2)}},
//	})
package seccomp
