package certs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const (
	authorityName = "ca"
	nodePrefix    = "node-"

	// maxCommonName is the limit that X.509 sets on a common name, in bytes.
	maxCommonName = 64
)

// Directory is the path of a directory that holds an authority, as ca.crt and ca.key, and
// the certificates that it has issued, as NAME.crt and NAME.key.
type Directory string

// NodeName returns the name of a node's certificate.
func NodeName(id uint64) string { return nodePrefix + strconv.FormatUint(id, 10) }

// CheckClient returns an error unless name can be the name of a client in a Directory.
func CheckClient(name string) error {
	switch lower := strings.ToLower(name); {
	case len(name) > maxCommonName || !isDNSName(strings.ReplaceAll(name, "@", ".")):
		return fmt.Errorf("invalid client name %q: use up to %d letters, digits, hyphens, underscores, dots and @", name, maxCommonName)
	case lower == authorityName || strings.HasPrefix(lower, nodePrefix):
		return fmt.Errorf("invalid client name %q: %s and the names that start with %s are reserved", name, authorityName, nodePrefix)
	}
	return nil
}

// Files returns the paths of the named certificate, of its key, and of the authority's
// certificate.
func (d Directory) Files(name string) Files {
	path := func(file string) string { return filepath.Join(string(d), file) }
	return Files{Cert: path(name + ".crt"), Key: path(name + ".key"), CA: path(authorityName + ".crt")}
}

// Authority loads the directory's authority. It returns nil if there is none.
func (d Directory) Authority() (*Authority, error) {
	files := d.Files(authorityName)
	cert, certErr := os.ReadFile(files.Cert)
	key, keyErr := os.ReadFile(files.Key)
	switch {
	case errors.Is(certErr, fs.ErrNotExist) && errors.Is(keyErr, fs.ErrNotExist):
		return nil, nil
	case certErr != nil || keyErr != nil:
		return nil, fmt.Errorf("read the authority: %w; adding a certificate needs both ca.crt and ca.key", errors.Join(certErr, keyErr))
	}
	ca, err := LoadAuthority(Pair{Cert: cert, Key: key})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files.Cert, err)
	}
	if expiry := ca.Certificate.NotAfter; time.Now().After(expiry) {
		return nil, fmt.Errorf("%s expired on %s; create a new authority in another directory", files.Cert, expiry.Format(time.DateOnly))
	}
	return ca, nil
}

// newFile is a file that Issue has to write.
type newFile struct {
	path string
	data []byte
	mode fs.FileMode
}

func (d Directory) newFiles(name string, pair Pair) []newFile {
	files := d.Files(name)
	return []newFile{{files.Cert, pair.Cert, 0o644}, {files.Key, pair.Key, 0o600}}
}

// Issue writes the requested certificates, and the authority too if it is new. It returns
// the paths of the files. It never overwrites a file, and after an error it removes the files
// that it has written.
func (d Directory) Issue(ca *Authority, requests []Request) (written []string, err error) {
	stored, err := d.Authority()
	if err != nil {
		return nil, err
	}
	var files []newFile
	if stored == nil || !stored.Certificate.Equal(ca.Certificate) {
		files = d.newFiles(authorityName, ca.Pair)
	}
	for _, r := range requests {
		pair, err := ca.Issue(r)
		if err != nil {
			return nil, err
		}
		files = append(files, d.newFiles(r.Name, pair)...)
	}
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return nil, err
	}
	for _, f := range files {
		if err := f.write(); err != nil {
			for _, path := range written {
				err = errors.Join(err, os.Remove(path))
			}
			return nil, err
		}
		written = append(written, f.path)
	}
	return written, nil
}

func (f newFile) write() error {
	file, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists, so nothing was written; to renew a certificate, first move it and its key away", f.path)
	}
	if err != nil {
		return err
	}
	_, err = file.Write(f.data)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(f.path))
	}
	return nil
}
