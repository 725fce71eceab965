package compose

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"

	"pestle/compose/internal/stack"
)

func TestOnlyAProblemOfTheImagePointsToTheImage(t *testing.T) {
	t.Setenv("PESTLE_COMPOSE", os.DevNull)
	_, noCompose := stack.FindCommand(t.Context())
	for cause, want := range map[error]bool{
		errors.New("no such image"):                  true,
		fmt.Errorf("create the copy: %w", noCompose): false,
		fmt.Errorf("%w at a socket", ErrNoEngine):    false,
	} {
		if text := imageError(cause).Error(); strings.Contains(text, "Check target.image") != want {
			t.Errorf("%q: advice about the image is wanted: %t", text, want)
		}
	}
}

func TestADataDirectoryMayBeASymbolicLink(t *testing.T) {
	e, ctx := engineFor(t), context.Background() // cleanup functions use it too
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	program, err := standin()
	must(err)
	name, err := e.importImage(ctx, program, runID(t.TempDir()), nil)
	must(err)
	t.Cleanup(func() { _, _ = e.api.ImageRemove(ctx, name, image.RemoveOptions{}) })
	made, err := e.api.ContainerCreate(ctx, &container.Config{Image: name}, nil, nil, nil, "")
	must(err)
	t.Cleanup(func() { must(e.api.ContainerRemove(ctx, made.ID, container.RemoveOptions{})) })
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	must(w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "home/", Mode: 0o700}))
	must(w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "link", Linkname: "home"}))
	must(w.Close())
	must(e.api.CopyToContainer(ctx, made.ID, "/", &files, container.CopyToContainerOptions{}))

	must(e.openDir(ctx, made.ID, "/link"))
	home, err := e.api.ContainerStatPath(ctx, made.ID, "/home")
	must(err)
	if home.Mode.Perm() != 0o777 {
		t.Errorf("the link's directory has the mode %v", home.Mode)
	}
}
