package compose

import (
	"archive/tar"
	"context"
	"io"
	"os"
	"os/user"
	"strconv"

	"pestle/compose/internal/stack"
)

// This file finds out how the engine shows this machine's files to a container.

// viewOfBinds returns the engine's view of the files of a machine with the given operating system.
func (e *Engine) viewOfBinds(system string, accountOf func(container string) stack.Account) stack.View {
	switch {
	case system != "linux":
		return stack.DesktopView(accountOf)
	case e.hasSecurityOption("rootless"):
		return stack.RootlessView(idMapOf(os.Getuid(), "/etc/subuid"), idMapOf(os.Getgid(), "/etc/subgid"))
	}
	return stack.NativeView
}

// idMapOf returns the ids of a rootless engine that this user runs.
func idMapOf(own int, subordinateFile string) stack.IDMap {
	names := []string{strconv.Itoa(os.Getuid())}
	if me, err := user.Current(); err == nil {
		names = append(names, me.Username)
	}
	text, _ := os.ReadFile(subordinateFile) // without it, other users' files belong to nobody
	return stack.ParseIDMap(own, string(text), names...)
}

// accountIn returns the account of a container's program, or root if the engine does not say.
func (e *Engine) accountIn(ctx context.Context, container string) stack.Account {
	const largestPasswd = 1 << 20
	seen, err := e.api.ContainerInspect(ctx, container)
	if err != nil {
		return stack.Account{}
	}
	var passwd []byte // an image need not have the file
	if archive, _, err := e.api.CopyFromContainer(ctx, container, "/etc/passwd"); err == nil {
		defer archive.Close()
		files := tar.NewReader(archive)
		if _, err := files.Next(); err == nil {
			passwd, _ = io.ReadAll(io.LimitReader(files, largestPasswd))
		}
	}
	return stack.AccountOf(seen.Config.User, string(passwd))
}
