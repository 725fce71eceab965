package tracee

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"pestle/internal/logtail"
)

// Signal sends a signal to a process, or to the group with the negated number. See CheckSignal.
func Signal(target int, sig unix.Signal) { CheckSignal(sig, unix.Kill(target, sig)) }

// CheckSignal takes the result of sending a signal. It ends the tracer, and so the program, if the
// signal was forbidden, because the program would be blamed for ignoring it. Any other error means
// that the target has just exited.
func CheckSignal(sig unix.Signal, err error) {
	if !errors.Is(err, unix.EPERM) {
		return
	}
	// The program's last line may be unfinished.
	fmt.Fprintf(os.Stderr, "\n%sit may not send signal %d (%v) to its program, which has changed its user; give the service the capability KILL, or start it as that user\n",
		logtail.TracerFailed, int(sig), sig)
	os.Exit(logtail.TracerFailedCode)
}
