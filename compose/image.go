package compose

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/image"

	"pestle/compose/internal/relocate"
	"pestle/run/quiet"
)

// Paths inside a container.
const (
	programPath    = relocate.Dir + "/pestle"
	runPath        = "/run/pestle"        // mount point of the container's parts of the run directory
	stopFaultsPath = "/" + quiet.LinkName // symlink to the binary, which workloads run to stop faults
)

// importImage creates the run's image from the binary and the run directory's mount points.
// It returns the image's name.
func (e *Engine) importImage(ctx context.Context, program, run string, labels map[string]string) (string, error) {
	tag, err := tagOf(program)
	if err != nil {
		return "", fmt.Errorf("create the image: %w", err)
	}
	name := "pestle-" + run + ":" + tag
	content, w := io.Pipe()
	go func() { w.CloseWithError(writeImage(w, program)) }()
	changes := []string{fmt.Sprintf("ENTRYPOINT [%q]", programPath)}
	for key, value := range labels {
		changes = append(changes, fmt.Sprintf("LABEL %s=%q", key, value))
	}
	answer, err := e.api.ImageImport(ctx, image.ImportSource{Source: content, SourceName: "-"}, name, image.ImportOptions{Changes: changes})
	if err == nil {
		err = errors.Join(imported(answer), answer.Close())
	}
	_ = content.Close() // unblock the writing goroutine; closing a pipe cannot fail
	if err != nil {
		return "", fmt.Errorf("create the image %s: %w", name, err)
	}
	return name, nil
}

// imported reads the engine's response to an image import and returns the first error line
// in it.
func imported(answer io.Reader) error {
	lines := json.NewDecoder(answer)
	for {
		var line struct {
			Error string `json:"error"`
		}
		switch err := lines.Decode(&line); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the Docker engine's response: %w", err)
		case line.Error != "":
			return errors.New(strings.TrimSpace(line.Error))
		}
	}
}

// writeImage writes the image's files as a tar archive. The archive has no timestamps, so
// images of the same binary share their layer.
func writeImage(w io.Writer, program string) error {
	files, err := relocate.Files(program, path.Base(programPath))
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	for _, dir := range []string{relocate.Dir[1:] + "/", "run/", "run/pestle/"} {
		if err := archive.WriteHeader(&tar.Header{Name: dir, Typeflag: tar.TypeDir, Mode: 0o755}); err != nil {
			return err
		}
	}
	// At a restart, the engine gives a memory file system the mode of the directory below it.
	if err := archive.WriteHeader(&tar.Header{Name: "tmp/", Typeflag: tar.TypeDir, Mode: 0o1777}); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := archive.WriteHeader(&tar.Header{Name: name[1:], Typeflag: tar.TypeReg, Mode: 0o755, Size: int64(len(files[name]))}); err != nil {
			return err
		}
		if _, err := archive.Write(files[name]); err != nil {
			return err
		}
	}
	if err := archive.WriteHeader(&tar.Header{
		Name: strings.TrimPrefix(stopFaultsPath, "/"), Typeflag: tar.TypeSymlink, Linkname: programPath, Mode: 0o777,
	}); err != nil {
		return err
	}
	return archive.Close()
}

// tagOf returns the tag of the images of a program. It changes when the program's file does.
func tagOf(program string) (string, error) {
	info, err := os.Stat(program)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Append(nil, program, " ", info.Size(), info.ModTime().UnixNano()))), nil
}

// holdsProgram reports whether the image with a name was imported from a program as it is now.
func holdsProgram(image, program string) bool {
	tag, err := tagOf(program)
	return err == nil && strings.HasSuffix(image, ":"+tag)
}
