package stack

import (
	"archive/tar"
	"fmt"
	"strings"
	"testing"
)

const (
	basePasswd     = "root:x:0:0::/root:/bin/sh\n_apt:x:42:65534::/:/bin/false\nnobody:x:65534:65534::/:/bin/false\n"
	postgresPasswd = basePasswd + "postgres:x:999:998::/var/lib/postgresql:/bin/sh\n"
)

func TestTheAccountOfAContainer(t *testing.T) {
	for _, c := range []struct {
		user, passwd string
		want         Account
	}{
		{"", basePasswd, Account{}},
		{"", postgresPasswd, Account{999, 998}},
		{"0:0", postgresPasswd, Account{999, 998}},
		{"nobody", postgresPasswd, Account{65534, 65534}},
		{"999", postgresPasswd, Account{999, 998}},
		{"1000:7", "", Account{1000, 7}},
	} {
		if got := AccountOf(c.user, c.passwd); got != c.want {
			t.Errorf("user %q: got %v, want %v", c.user, got, c.want)
		}
	}
}

func TestOnDockerDesktopAPrivateFileStaysPrivateAndReadable(t *testing.T) {
	view := DesktopView(func(container string) Account {
		return map[string]Account{"db": {999, 998}, "app": {1000, 1000}}[container]
	})
	for _, c := range []struct {
		containers string
		kind       byte
		mode       int64
		want       string
	}{
		{"db", tar.TypeReg, 0o600, "999:998 600"},
		{"root db root", tar.TypeReg, 0o400, "999:998 400"},
		{"db app", tar.TypeReg, 0o600, "999:998 644"},
		{"app", tar.TypeReg, 0o644, "1000:1000 644"},
		{"root", tar.TypeDir, 0o755, "0:0 777"},
	} {
		h := tar.Header{Typeflag: c.kind, Mode: c.mode, Uid: 501, Gid: 20}
		view(strings.Fields(c.containers))(&h)
		if got := fmt.Sprintf("%d:%d %o", h.Uid, h.Gid, h.Mode); got != c.want {
			t.Errorf("%o in %s: got %s, want %s", c.mode, c.containers, got, c.want)
		}
	}
}

func TestARootlessEngineGetsOnlyIdsThatItHas(t *testing.T) {
	ids := ParseIDMap(200000, "other:100000:65536\nme:300000:1000\n200000:400000:64536\n", "me", "200000")
	for outside, want := range map[int]int{200000: 0, 300000: 1, 300998: 999, 400000: 1001, 301000: nobody, 100000: nobody, 0: nobody} {
		if got := ids.inside(outside); got != want {
			t.Errorf("%d: got %d, want %d", outside, got, want)
		}
	}
}

func FuzzAccounts(f *testing.F) {
	f.Add("postgres:7", postgresPasswd)
	f.Add("me", "me:1:2\n::")
	f.Fuzz(func(t *testing.T, user, text string) {
		AccountOf(user, text)
		if got := ParseIDMap(5, text, user).inside(5); got != 0 {
			t.Errorf("the engine's owner is %d", got)
		}
	})
}
