package secret

import (
	"os"
	"path/filepath"
	"strings"

	"pestle/internal/textfile"
)

// This file searches the variables and files of this machine. It skips a file that it cannot read,
// because the program that needs the file reports that.

// LargestFile is the size, in bytes, of the largest file that is searched for secrets.
const LargestFile = 256 << 10

// SearchEnvironment searches the variables of this process, which its children inherit.
func (f *Finder) SearchEnvironment() {
	for _, pair := range os.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		isLocation := isName(name) && isExistingPath(value) // as in GOOGLE_APPLICATION_CREDENTIALS
		if !isLocation && name != "PWD" && name != "OLDPWD" {
			f.SearchVariable(name, value)
		}
	}
}

func isExistingPath(value string) bool {
	if !filepath.IsAbs(value) {
		return false
	}
	_, err := os.Lstat(value)
	return err == nil
}

// AddFileAt is AddFile for the file at path.
func (f *Finder) AddFileAt(path string) { f.AddFile(string(textfile.Decode(readSmall(path)))) }

// AddNamedFile adds the content of the file that a variable such as DB_PASSWORD_FILE names. A
// relative path starts at dir.
func (f *Finder) AddNamedFile(name, path, dir string) {
	if secret, isFile := strings.CutSuffix(name, "_FILE"); isFile && isName(secret) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		f.AddFileAt(path)
	}
}

// SearchEnvFiles searches the env files of a directory, which a service may load by itself.
func (f *Finder) SearchEnvFiles(dir string) {
	entries, _ := os.ReadDir(dir)
	text := ""
	for _, entry := range entries {
		if strings.Contains(entry.Name(), ".env") && entry.Type().IsRegular() {
			text += string(readSmall(filepath.Join(dir, entry.Name()))) + "\n"
		}
	}
	f.SearchFile(text)
}

func readSmall(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > LargestFile {
		return nil
	}
	data, _ := os.ReadFile(path)
	return data
}
