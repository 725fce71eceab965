package compose

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// hasSecurityOption reports whether the engine lists an option such as "rootless".
func (e *Engine) hasSecurityOption(name string) bool {
	return slices.ContainsFunc(e.info.SecurityOptions, func(option string) bool {
		return slices.Contains(strings.Split(option, ","), "name="+name)
	})
}

// processUser returns the uid:gid that the processes of a run have in their
// containers, given the ids of the harness. That user must be able to write to
// the run directory, and the harness must be able to remove what it writes.
func (e *Engine) processUser(uid, gid int) (string, error) {
	switch rootless := e.hasSecurityOption("rootless"); {
	case rootless && uid == 0:
		return "", errors.New("the Docker engine is rootless, so its containers cannot write to a run directory that root owns; run pestle as the user who owns the engine")
	case rootless:
		// Root in a container is the engine's owner outside it. Every other id
		// maps to a subordinate id that cannot write to the owner's files.
		return "0:0", nil
	case e.hasSecurityOption("userns"):
		return "", errors.New("the Docker engine remaps user ids (userns-remap), so its containers cannot write to the run directory; use a rootless engine or one without userns-remap, or use --world process")
	case uid <= 0:
		return fmt.Sprintf("%d:%d", ordinaryUser, ordinaryUser), nil
	}
	return fmt.Sprintf("%d:%d", uid, gid), nil
}
