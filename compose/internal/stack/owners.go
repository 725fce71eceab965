package stack

import (
	"archive/tar"
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// This file gives the copy of a bound file the owner and the mode that the engine would show.

// View returns a function that changes a file's header to what some containers would see through a bind.
type View func(containers []string) func(*tar.Header)

// NativeView is the View of an engine that shows files as they are.
func NativeView([]string) func(*tar.Header) { return func(*tar.Header) {} }

// nobody is the id that the kernel shows for an id that a user namespace lacks.
const nobody = 65534

// IDMap is the user ids or the group ids of a rootless engine's containers.
type IDMap struct {
	own    int
	ranges [][2]int // the first id and the length of each range of subordinate ids
}

// ParseIDMap reads the ranges of a user, who may have several names, in /etc/subuid or /etc/subgid.
func ParseIDMap(own int, subordinate string, names ...string) IDMap {
	m := IDMap{own: own}
	for _, fields := range records(subordinate) {
		first, _ := strconv.Atoi(fields[1])
		length, _ := strconv.Atoi(fields[2])
		if slices.Contains(names, fields[0]) {
			m.ranges = append(m.ranges, [2]int{first, length})
		}
	}
	return m
}

// inside returns what an id of this machine is in a container.
func (m IDMap) inside(id int) int {
	if id == m.own {
		return 0
	}
	next := 1
	for _, r := range m.ranges {
		first, length := r[0], r[1]
		if id >= first && id-first < length {
			return next + id - first
		}
		next += length
	}
	return nobody
}

// RootlessView is the View of an engine in a user namespace, which cannot store other ids than its own.
func RootlessView(users, groups IDMap) View {
	return func([]string) func(*tar.Header) {
		return func(h *tar.Header) {
			h.Uid = users.inside(h.Uid)
			h.Gid = groups.inside(h.Gid)
		}
	}
}

// Account is the user of a container's program. The zero value is root.
type Account struct{ UID, GID int }

// DesktopView is the View of Docker Desktop, which keeps a file's mode and shows every user as its
// owner. A copy has only one owner. So all users get the owner's access, except to a private file
// that only one user needs: PostgreSQL, Erlang and MongoDB reject a key that others can read.
func DesktopView(accountOf func(container string) Account) View {
	return func(containers []string) func(*tar.Header) {
		var owner Account
		shared := false
		for _, container := range containers {
			account := accountOf(container)
			if owner.UID == 0 {
				owner = account
			}
			shared = shared || account.UID != 0 && account.UID != owner.UID
		}
		return func(h *tar.Header) {
			h.Uid = owner.UID
			h.Gid = owner.GID
			access := h.Mode >> 6 & 0o5
			if h.Typeflag == tar.TypeDir {
				access = h.Mode >> 6 & 0o7
			}
			if private := h.Mode&0o007 == 0; shared || !private {
				h.Mode |= access<<3 | access
			}
		}
	}
}

// AccountOf returns the account of a container, given its user[:group] and its /etc/passwd. Root can
// read any file, and its entry point often changes to the account that the image has added last, so
// that account stands for root.
func AccountOf(user, passwd string) Account {
	name, group, _ := strings.Cut(cmp.Or(user, "root"), ":")
	var named, last Account
	named.UID, _ = strconv.Atoi(name) // a number needs no entry
	for _, fields := range records(passwd) {
		var entry Account
		entry.UID, _ = strconv.Atoi(fields[2])
		entry.GID, _ = strconv.Atoi(fields[3])
		if name == fields[0] || name == fields[2] {
			named = entry
		}
		last = entry
		if entry.UID == nobody || strings.HasPrefix(fields[0], "_") { // the base image ends with such an account
			last = Account{}
		}
	}
	if named.UID == 0 {
		return last
	}
	if gid, err := strconv.Atoi(group); err == nil {
		named.GID = gid
	}
	return named
}

// records splits the lines of a file such as /etc/passwd. Each record has at least four fields.
func records(text string) (list [][]string) {
	for line := range strings.Lines(text) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) > 2 {
			list = append(list, append(fields, ""))
		}
	}
	return list
}
