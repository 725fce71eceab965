package secret

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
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
		f.Add(unmarkedIn(name, value)...)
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

var (
	fileSuffix = regexp.MustCompile(`(?i)[_-]?(file|path)$`)
	// settingsFile matches the name of a file with settings, and usualFile that of one which a program loads by itself.
	settingsFile = regexp.MustCompile(`(?i)\.env\b|\.(ya?ml|json|toml|ini|conf|cfg|cnf|config|properties|xml)$`)
	usualFile    = regexp.MustCompile(`(?i)\.env\b|^(config|settings|appsettings|application|secrets?|credentials)\b`)
	// settingsPath matches the path of another file that may hold settings, such as settings.py, config/mail.rb or .pgpass.
	settingsPath = regexp.MustCompile(`(?i)(conf|settings|secret|credential|passw|token)[^/]*(/[^/]+)?$|/\.[^/]+$`)
)

// SearchNamedFile searches the file that a variable or a flag names, if there is one. The file of
// DB_PASSWORD_FILE or --token-file is a secret as a whole. A relative path starts at dir.
func (f *Finder) SearchNamedFile(name, path, dir string) {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	switch stem := fileSuffix.ReplaceAllString(name, ""); {
	case settingsFile.MatchString(filepath.Base(path)):
		f.searchSettings(string(textfile.Decode(readSmall(path))))
	case stem != name && isName(stem):
		f.AddFileAt(path)
	}
}

// SearchUsualFiles searches the files of a directory that a program may load by itself, such as
// .env and config.yaml.
func (f *Finder) SearchUsualFiles(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if usualFile.MatchString(entry.Name()) {
			f.SearchNamedFile("", entry.Name(), dir)
		}
	}
}

// IsSettingsFile reports whether a file has the name of an env file, or the extension of a format for settings.
func IsSettingsFile(path string) bool { return settingsFile.MatchString(filepath.Base(path)) }

// MayHoldSettings reports whether SearchUsedFile reads the file at path.
func MayHoldSettings(path string) bool {
	return IsSettingsFile(path) || settingsPath.MatchString(path) || IsFileName(filepath.Base(path))
}

// SearchUsedFile searches a file that a program has opened, if its path suggests settings or a secret.
// Code and other free forms have many words after a name such as token, so there it takes only generated values.
func (f *Finder) SearchUsedFile(path string) {
	if !MayHoldSettings(path) {
		return
	}
	text := string(textfile.Decode(readSmall(path)))
	switch name := filepath.Base(path); {
	case settingsFile.MatchString(name):
		f.searchSettings(text)
	case IsFileName(name) && len(strings.Fields(text)) == 1 && IsDistinctive(strings.TrimSpace(text)):
		f.AddFile(text)
	default:
		var all Finder
		all.searchSettings(text)
		isWord := func(k Known) bool { return !looksRandom(k.Value) && !privateKey.MatchString(k.Value) }
		f.Add(slices.DeleteFunc(all.known, isWord)...)
	}
}

func (f *Finder) searchSettings(text string) {
	f.SearchFile(text)
	f.SearchData(comment.ReplaceAllString(text, ""))
	f.searchUnmarked(text)
}

// SearchEnvFiles searches the env files of a directory, which a service may load by itself.
func (f *Finder) SearchEnvFiles(dir string) {
	entries, _ := os.ReadDir(dir)
	text := ""
	for _, entry := range entries {
		if strings.Contains(entry.Name(), ".env") && entry.Type().IsRegular() {
			content := string(readSmall(filepath.Join(dir, entry.Name())))
			f.searchDecoded(content, (*Finder).searchFile)
			text += content + "\n"
		}
	}
	f.searchFile(text)
	f.searchUnmarked(text)
}

func readSmall(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > LargestFile {
		return nil
	}
	data, _ := os.ReadFile(path)
	return data
}
