package appnote

import "testing"

func TestATrialsNameDecidesItsClass(t *testing.T) {
	for class, names := range map[Class][]string{
		Deployment: {"deploy/worker/join", "stop/db", "restart/worker/0"},
		Crash:      {"kill/db", "kill/db/0", "kill-after/db", "kill-process/db", "kill-error/db", "hold/db", "hold-kill/db", "restart/worker/1", "restart/worker/10"},
		Outage:     {"outage/long-idle", "outage/application-db-1/recent"},
		FailedCall: {"reset/db", "lost-reply/db", "late-reply/db", "http-503/api", "http-429/api", "disk-full/log", "idle-reset/db"},
		SilentPeer: {"silence/db", "idle-silence/db"},
		BadInput:   {"input/empty"},
		"":         {"", "killer/db"},
	} {
		for _, name := range names {
			if got := ClassOf(name); got != class {
				t.Errorf("%q has the class %q, want %q", name, got, class)
			}
		}
	}
}
