package rundir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"pestle/internal/textfile"
)

// maxSecrets is the size limit of SecretsName, in bytes.
const maxSecrets = 16 << 20

// WriteSecrets stores the values of a plan's secrets, if it has any, in the run directory dir. Only
// the calling user can read the file. Under sudo, that is the user who ran sudo.
func WriteSecrets(dir string, values map[string]string) error {
	if len(values) == 0 {
		return nil
	}
	text, _ := json.MarshalIndent(values, "", "  ") // strings always encode
	path := filepath.Join(dir, SecretsName)
	_ = os.Remove(path) // an existing file would keep its mode; if it stays, OpenFile fails
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("store the plan's secrets: %w", err)
	}
	if user, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil && os.Geteuid() == 0 {
		_ = file.Chown(user, -1) // if the file system refuses, only root can read the file
	}
	_, err = file.Write(append(text, '\n'))
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("store the plan's secrets: %w", err)
	}
	return nil
}

// ReadSecrets returns what WriteSecrets has stored, or nil if the file is missing or another user's.
func ReadSecrets(dir string) (values map[string]string, err error) {
	path := filepath.Join(dir, SecretsName)
	data, err := textfile.Read(path, maxSecrets)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read the plan's secrets: %w", err)
	case json.Unmarshal(textfile.Decode(data), &values) != nil: // its error could quote a secret
		return nil, fmt.Errorf(`%s must be a JSON object of strings, such as {"DB_PASSWORD": "…"}; correct or remove it`, path)
	}
	return values, nil
}

// CopyRun copies a run directory. The secrets of its plan stay private, and those of the runs
// inside it are left out.
func CopyRun(from, to string) error {
	if err := os.CopyFS(to, withoutSecrets{os.DirFS(from).(fs.ReadLinkFS)}); err != nil {
		return err
	}
	values, err := ReadSecrets(from)
	if err != nil {
		return err
	}
	return WriteSecrets(to, values)
}

// withoutSecrets lists no file named SecretsName, because os.CopyFS lets every user read a copy.
type withoutSecrets struct{ fs.ReadLinkFS }

func (w withoutSecrets) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(w.ReadLinkFS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == SecretsName }), err
}
