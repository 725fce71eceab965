package testcluster

import (
	"archive/tar"
	"context"
	"debug/buildinfo"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// The layout of Pestle's image; see the Dockerfile.
const (
	programPath = "/pestle"
	dataPath    = "/data"
	brokerUser  = 65532
)

// imagePrefix begins the name of an image that RunBinary has built. It names a registry, so
// that Testcontainers does not put the configured mirror of Docker Hub before it.
const imagePrefix = "127.0.0.1/pestle-testcluster:"

// requireImage makes sure that the engine has the image, and pulls it if necessary.
func (e *engine) requireImage(ctx context.Context, name string) error {
	if name == "" {
		return errors.New("the image name is empty; name an image, or call RunBinary")
	}
	if e.provider.Config().Config.HubImageNamePrefix != "" {
		return nil // Testcontainers may change the name, and pulls the result
	}
	_, err := e.api.ImageInspect(ctx, name)
	switch {
	case !errdefs.IsNotFound(err):
	case !strings.Contains(name, "/"): // such a name means an official image of Docker Hub, and Pestle has none
		return fmt.Errorf("the Docker engine has no image %s; build it with Pestle's Dockerfile, load it from a release, or call RunBinary", name)
	default:
		err = e.provider.PullImage(ctx, name)
	}
	if err != nil {
		return fmt.Errorf("get the image %s: %w", name, err)
	}
	return nil
}

// importImage builds the cluster's image from a pestle program, and returns its name.
func (c *Cluster) importImage(ctx context.Context, program string) (string, error) {
	files, err := imageFiles(ctx, program, c.engine.arch)
	if err != nil {
		return "", err
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	changes := []string{fmt.Sprintf("USER %d:%[1]d", brokerUser), "VOLUME " + dataPath}
	for key, value := range c.sessionLabels() {
		changes = append(changes, fmt.Sprintf("LABEL %s=%q", key, value))
	}
	content, w := io.Pipe()
	defer func() { _ = content.Close() }() // ends the writing goroutine; closing a pipe cannot fail
	go func() { w.CloseWithError(writeImage(w, files)) }()
	name := imagePrefix + c.id
	response, err := c.engine.api.ImageImport(ctx, client.ImageImportSource{Source: content, SourceName: "-"}, name, client.ImageImportOptions{Changes: changes})
	if err == nil {
		err = errors.Join(importError(response), response.Close())
	}
	if err != nil {
		return "", fmt.Errorf("build an image from %s: %w", program, err)
	}
	return name, nil
}

// importError returns the first error in the engine's response to an import.
func importError(response io.Reader) error {
	for lines := json.NewDecoder(response); ; {
		var line struct{ Error string }
		switch err := lines.Decode(&line); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the Docker engine's response: %w", err)
		case line.Error != "":
			return errors.New(line.Error)
		}
	}
}

// imageFile is one file to copy into the image.
type imageFile struct{ from, to string }

// imageFiles checks that program is pestle and runs on an engine of the given architecture.
// It returns the program and, if that is dynamically linked, its libraries.
func imageFiles(ctx context.Context, program, arch string) ([]imageFile, error) {
	remedy := fmt.Sprintf("build it in Pestle's source tree with `CGO_ENABLED=0 GOOS=linux GOARCH=%s go build ./cmd/pestle`", arch)
	path, err := exec.LookPath(program)
	if err != nil {
		return nil, fmt.Errorf("find the pestle program: %w; %s", err, remedy)
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%s is not the pestle program: %w; %s", path, err, remedy)
	}
	if info.Path != "pestle/cmd/pestle" { // pestled has no network agent
		return nil, fmt.Errorf("%s was built from %s, but the containers need the pestle program; %s", path, info.Path, remedy)
	}
	built := map[string]string{}
	for _, s := range info.Settings {
		built[s.Key] = s.Value
	}
	if built["GOOS"] != "linux" || built["GOARCH"] != arch {
		return nil, fmt.Errorf("%s is built for %s/%s, but the Docker engine runs on linux/%s; %s", path, built["GOOS"], built["GOARCH"], arch, remedy)
	}
	libraries, err := sharedLibraries(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("find the libraries of %s: %w; %s", path, err, remedy)
	}
	files := []imageFile{{path, programPath}}
	for _, library := range libraries {
		files = append(files, imageFile{library, library})
	}
	return files, nil
}

// sharedLibraries returns the paths of the loader and the libraries that a program needs. On
// Linux, a plain `go install` links pestle with the C library.
func sharedLibraries(ctx context.Context, program string) ([]string, error) {
	file, err := elf.Open(program)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	if !slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return nil, nil
	}
	listing, err := exec.CommandContext(ctx, "ldd", program).Output()
	if err != nil {
		return nil, fmt.Errorf("ldd: %w", err)
	}
	paths := slices.DeleteFunc(strings.Fields(string(listing)), func(word string) bool { return word[0] != '/' })
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// writeImage writes the image's file system as a tar archive. The archive has no timestamps,
// so that the images of one program share their layer.
func writeImage(w io.Writer, files []imageFile) error {
	archive := tar.NewWriter(w)
	for _, dir := range []string{dataPath, "/tmp"} {
		if err := archive.WriteHeader(&tar.Header{Name: dir[1:] + "/", Typeflag: tar.TypeDir, Mode: 0o755, Uid: brokerUser, Gid: brokerUser}); err != nil {
			return err
		}
	}
	for _, f := range files {
		if err := f.addTo(archive); err != nil {
			return err
		}
	}
	return archive.Close()
}

func (f imageFile) addTo(archive *tar.Writer) error {
	file, err := os.Open(f.from)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: f.to[1:], Typeflag: tar.TypeReg, Mode: 0o755, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, file)
	return err
}
