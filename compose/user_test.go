package compose

import (
	"strings"
	"testing"

	"github.com/docker/docker/api/types/system"
)

func TestProcessUser(t *testing.T) {
	for _, c := range []struct {
		option        string
		uid           int
		user, failure string
	}{
		{option: "name=cgroupns", uid: 0, user: "65532:65532"},
		{option: "name=cgroupns", uid: 1000, user: "1000:100"},
		{option: "name=rootless", uid: 1000, user: "0:0"},
		{option: "name=rootless", uid: 0, failure: "as the user who owns the engine"},
		{option: "name=userns", uid: 1000, failure: "userns-remap"},
	} {
		e := Engine{info: system.Info{SecurityOptions: []string{"name=seccomp,profile=builtin", c.option}}}
		user, err := e.processUser(c.uid, 100)
		if user != c.user || (err == nil) != (c.failure == "") || err != nil && !strings.Contains(err.Error(), c.failure) {
			t.Errorf("%s, uid %d: user %q, error %v; want %q%s", c.option, c.uid, user, err, c.user, c.failure)
		}
	}
}
