// Package account lets root run a program as another user. It finds the user, hands directories
// over, and checks that the user can reach them. It never creates a user or widens a permission.
//
//	as, env, err := account.Find("postgres")
//	if as != nil && account.FirstClosed(dir, as) == "" {
//		err = account.Give(dir, as)
//	}
package account

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Give makes a user the owner of a directory and its content.
func Give(dir string, to *syscall.Credential) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, int(to.Uid), int(to.Gid)))
	})
}

// Find returns the credential of USER or USER:GROUP, and the variables that describe the user. It
// returns nil if who is "", or if this process is not root and so cannot change users.
func Find(who string) (as *syscall.Credential, env []string, err error) {
	if who == "" || os.Geteuid() != 0 {
		return nil, nil, nil
	}
	name, group, _ := strings.Cut(who, ":")
	account, err := user.Lookup(name)
	if err != nil {
		account, err = user.LookupId(name)
	}
	groups := []string{}
	if err == nil {
		groups, _ = account.GroupIds() // the primary group is enough to start with
		env = append(env, "HOME="+account.HomeDir, "USER="+account.Username, "LOGNAME="+account.Username)
	} else {
		account = &user.User{Uid: name, Gid: name} // numbers need no account
	}
	if named, err := user.LookupGroup(group); err == nil {
		group = named.Gid
	}
	var ids []uint32
	for _, text := range append([]string{account.Uid, cmp.Or(group, account.Gid)}, groups...) {
		id, err := strconv.ParseUint(text, 10, 31)
		if err != nil {
			return nil, nil, fmt.Errorf("user: this machine has no user or group %q; create it, or write numbers such as 1000:1000", text)
		}
		ids = append(ids, uint32(id))
	}
	return &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[2:]}, env, nil
}

// FirstClosed returns the outermost directory on the way to dir that a user may not enter, or
// "". It tries as that user, because the permission bits do not show access control lists.
func FirstClosed(dir string, as *syscall.Credential) (closed string) {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		enter := exec.Command("/bin/sh", "-c", ":")
		enter.Dir, enter.SysProcAttr = dir, &syscall.SysProcAttr{Credential: as}
		if !errors.Is(enter.Run(), syscall.EACCES) {
			break
		}
		closed = dir
	}
	return closed
}
