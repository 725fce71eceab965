package compose

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"

	"pestle/compose/internal/stack"
	"pestle/internal/runclock"
	"pestle/services/app"
)

// This file makes the services trust the stand-in, besides all that they trust anyway.

// maxBundle limits a file of certificates, in bytes. Those of Linux distributions have a quarter of a MiB.
const maxBundle = 8 << 20

// systemBundles are where Debian and Alpine, Red Hat, and SUSE keep their certificate authorities.
var systemBundles = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}

// writeTrust creates every file that the services' variables name. A file that replaces one of the
// project's is a link to it, until mergeTrust has found its content.
func (h *projectHost) writeTrust() error {
	authority := h.outside.Authority()
	errs := []error{
		replaceFile(path.Join(stack.TrustDir, app.TrustPEM), authority.PEM()),
		replaceFile(path.Join(stack.TrustDir, app.TrustJava), authority.JavaStore()),
	}
	for service, own := range h.task.Outside.OwnTrust {
		errs = append(errs, replaceFile(stack.CommonBundle(service), authority.PEM()))
		for variable, file := range own {
			errs = append(errs, os.Symlink(file, stack.OwnBundle(service, variable)))
		}
	}
	return errors.Join(errs...)
}

// mergeTrust completes the files of a service with the authorities in its container. It runs just
// before the first start, because a job may have created them.
func (h *projectHost) mergeTrust(ctx context.Context, s *service) error {
	if h.outside == nil {
		return nil
	}
	defer runclock.Hold()()
	authority := h.outside.Authority().PEM()
	common := [][]byte{authority}
	var errs []error
	own := h.task.Outside.OwnTrust[s.Service]
	for _, variable := range slices.Sorted(maps.Keys(own)) {
		if content := h.readBundle(ctx, s, own[variable]); content != nil {
			common = append(common, content) // many clients read another variable if their own is not set
			errs = append(errs, replaceFile(stack.OwnBundle(s.Service, variable), authority, content))
		}
	}
	for _, file := range systemBundles {
		if content := h.readBundle(ctx, s, file); content != nil {
			common = append(common, content)
			break
		}
	}
	errs = append(errs, replaceFile(stack.CommonBundle(s.Service), common...))
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("write the certificates of %s: %w", s.Service, err)
	}
	return nil
}

// readBundle returns a file of PEM certificates in a service's container, or nil if it is not one.
func (h *projectHost) readBundle(ctx context.Context, s *service, file string) []byte {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	stream, stat, err := h.engine.api.CopyFromContainer(ctx, s.pod.process.id, file)
	if err == nil && stat.Mode&os.ModeSymlink != 0 { // the engine has resolved all further links
		_ = stream.Close() // it was only read
		stream, stat, err = h.engine.api.CopyFromContainer(ctx, s.pod.process.id, stat.LinkTarget)
	}
	if err != nil {
		return nil
	}
	defer stream.Close()
	archive := tar.NewReader(stream)
	if _, err := archive.Next(); err != nil || !stat.Mode.IsRegular() || stat.Size > maxBundle {
		return nil
	}
	content, err := io.ReadAll(archive)
	if err != nil || !bytes.Contains(content, []byte("CERTIFICATE-----")) {
		return nil
	}
	return content
}

// replaceFile writes parts to a file that every user can read. It replaces a link instead of following
// it, and a running replica never sees half of the file.
func replaceFile(name string, parts ...[]byte) error {
	if err := os.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	file, err := os.CreateTemp(path.Dir(name), "")
	if err != nil {
		return err
	}
	_, err = file.Write(bytes.Join(parts, []byte("\n")))
	if err := errors.Join(err, file.Chmod(0o644), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), name)
}
