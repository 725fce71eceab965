// Package processgroup starts the programs of a run on this machine: brokers, clients, the service
// under test and the user's commands. A Scope says which other processes end with a program. With
// OwnTree, signals reach all of its descendants, also if they have left the session or lost their
// parent. The package never restarts a program, and never reads its output.
//
//	p, err := processgroup.Start(ctx, processgroup.Command{Args: args, Scope: processgroup.OwnTree})
//	err = p.Tree.Signal(syscall.SIGSTOP)
//	err = p.Tree.AwaitStopped()
//	err = p.Tree.Signal(syscall.SIGKILL)
//	err = p.Wait()
//	p.Kill()
package processgroup
