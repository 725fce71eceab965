package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// clone is the root directory of a git checkout.
type clone string

// git runs git with the given standard input, and returns its standard output.
func (c clone) git(input string, arguments ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("git", arguments...)
	cmd.Dir = string(c)
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w: %s", arguments[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

func (c clone) hasCommit(commit string) bool {
	_, err := c.git("", "cat-file", "-e", commit+"^{commit}")
	return err == nil
}

// listChanged returns the Go files outside testdata that were changed, added or deleted after a
// commit. A renamed file appears under both names.
func (c clone) listChanged(commit string) ([]string, error) {
	const goFiles, noTestdata = "*.go", ":(exclude,glob)**/testdata/**"
	tracked, err := c.git("", "diff", "-z", "--name-only", "--no-renames", commit, "--", goFiles, noTestdata)
	if err != nil {
		return nil, err
	}
	untracked, err := c.git("", "ls-files", "-z", "--others", "--exclude-standard", "--", goFiles, noTestdata)
	if err != nil {
		return nil, err
	}
	names := strings.FieldsFunc(string(tracked)+string(untracked), func(r rune) bool { return r == 0 })
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (c clone) readWorkingTree(names []string) (map[string][]byte, error) {
	sources := map[string][]byte{}
	for _, name := range names {
		source, err := os.ReadFile(filepath.Join(string(c), name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		sources[name] = source
	}
	return sources, nil
}

// readerAt returns a reader of a commit's files, which starts one process for all of them.
func (c clone) readerAt(commit string) reader {
	return func(names []string) (map[string][]byte, error) {
		var requests strings.Builder
		for _, name := range names {
			fmt.Fprintf(&requests, "%s:%s\n", commit, name)
		}
		out, err := c.git(requests.String(), "cat-file", "--batch=%(objectsize)")
		if err != nil {
			return nil, err
		}
		answers := bufio.NewReader(bytes.NewReader(out))
		sources := map[string][]byte{}
		for _, name := range names {
			sources[name], err = readAnswer(answers)
			if err != nil {
				return nil, fmt.Errorf("read %s from git cat-file: %w", name, err)
			}
		}
		return sources, nil
	}
}

// readAnswer reads a line with a size, that many bytes and a newline. It returns nil for a line
// that says that the file is missing.
func readAnswer(answers *bufio.Reader) ([]byte, error) {
	line, err := answers.ReadString('\n')
	if err != nil || strings.HasSuffix(line, " missing\n") {
		return nil, err
	}
	var size uint32
	if _, err = fmt.Sscan(line, &size); err != nil {
		return nil, err
	}
	content := make([]byte, size+1)
	_, err = io.ReadFull(answers, content)
	return content[:size], err
}
