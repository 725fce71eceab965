package process

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"
)

// limitScript lowers the soft and hard limit on open files and then executes a command. A
// broker reads its limit when it starts, so the limit cannot be set afterwards.
const limitScript = `ulimit -n "$0" && exec "$@"`

// limited returns a command line that runs args with a limit on open files. If the limit is
// 0, it returns args.
func limited(args []string, openFiles int64) []string {
	if openFiles == 0 {
		return args
	}
	return append([]string{"/bin/sh", "-c", limitScript, strconv.FormatInt(openFiles, 10)}, args...)
}

// awaitExec waits until the shell that limited started has executed its command or exited.
// A clock fault must patch the command's process image, not the shell's.
func awaitExec(pid int) {
	for began := time.Now(); time.Since(began) < goneWithin; time.Sleep(time.Millisecond) {
		if line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); !bytes.Contains(line, []byte(limitScript)) {
			return
		}
	}
}
