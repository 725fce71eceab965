package programs

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

const (
	maxText = 1 << 20 // bytes of the largest file that is read into memory
	maxFile = 1 << 30 // bytes of the largest file that is hashed
)

// content is what a scan needs to know of a file.
type content struct {
	digest      string
	interpreter string // the program in its #! line, or ""
}

// largeFiles maps a fileVersion to its content, because a campaign scans after every run.
var largeFiles sync.Map

type fileVersion struct {
	path           string
	size, modified int64
}

func readContent(path string) (content, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // opening a pipe would block
		return content{}, errors.New("it is not a regular file")
	}
	file, err := os.Open(path)
	if err != nil {
		return content{}, err
	}
	defer file.Close()
	info, err := file.Stat()
	switch {
	case err != nil:
		return content{}, err
	case info.Size() > maxFile:
		return content{}, errors.New("the file is too large")
	case info.Size() > maxText:
		return hashLarge(file, fileVersion{path, info.Size(), info.ModTime().UnixNano()})
	}
	text, err := io.ReadAll(io.LimitReader(file, info.Size())) // a file in /proc has the size 0, and may never end
	sum := sha256.Sum256(text)
	return content{digest: hex.EncodeToString(sum[:]), interpreter: interpreterOf(text)}, err
}

func hashLarge(file io.Reader, version fileVersion) (content, error) {
	if c, known := largeFiles.Load(version); known {
		return c.(content), nil
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return content{}, err
	}
	c := content{digest: hex.EncodeToString(sum.Sum(nil))}
	largeFiles.Store(version, c)
	return c, nil
}

func interpreterOf(text []byte) string {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	if line, isScript := bytes.CutPrefix(line, []byte("#!")); isScript {
		for _, word := range strings.Fields(string(line)) {
			if filepath.Base(word) != "env" && word[0] != '-' && !strings.Contains(word, "=") {
				return word
			}
		}
	}
	return ""
}
