package tracer

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"
)

const userVariable = "PESTLE_TRACE_USER"

// AsUser returns the entry of a launcher's environment that makes it, and so the service, another
// user. The launcher itself must start as root, because that user may reach neither Pestle's
// binary nor the harness's socket.
func AsUser(user syscall.Credential) string {
	text, _ := json.Marshal(user) // it has only numbers
	return userVariable + "=" + string(text)
}

// changeUser carries out AsUser, if the environment asks for it.
func changeUser() error {
	text, asked := os.LookupEnv(userVariable)
	if !asked {
		return nil
	}
	var user syscall.Credential
	if err := json.Unmarshal([]byte(text), &user); err != nil {
		return fmt.Errorf("read %s: %w", userVariable, err)
	}
	var groups []int
	for _, id := range user.Groups {
		groups = append(groups, int(id))
	}
	if err := errors.Join(syscall.Setgroups(groups), syscall.Setgid(int(user.Gid)), syscall.Setuid(int(user.Uid))); err != nil {
		return fmt.Errorf("become user %d: %w", user.Uid, err)
	}
	return os.Unsetenv(userVariable)
}
