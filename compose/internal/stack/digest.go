package stack

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file identifies what a copy is made of. Secrets are left out of each digest, because a
// short one could be found by guessing.

// Contents identifies a copy without building it.
type Contents struct {
	Services map[string]string // the digest of each service's definition
	Paths    map[string]string // the digest of each bound path and build context, by its relative path
	Shared   []string          // the directories that are left out of Paths, because they also get Pestle's output
	Images   []string          // the images that run, or that builds start from
}

var baseImage = regexp.MustCompile(`(?im)^\s*FROM\s+(?:--\S+\s+)*(\S+)`)

// Contents reads the files of the copy. It does not read the given secret files.
func (c *Copy) Contents(ctx context.Context, secretFiles []string) Contents {
	all := Contents{Services: map[string]string{}, Paths: map[string]string{}}
	redactor := c.digestCleaner(ctx)
	for _, a := range c.Secrets {
		secretFiles = append(secretFiles, a.File)
	}
	var paths []string
	for _, s := range c.Selected {
		mounts := c.mountsOf(s)
		for i, m := range mounts {
			if m.Type == bindMount && !isSpecial(m.Source) && !slices.Contains(publicPaths, m.Source) {
				paths, mounts[i].Source = append(paths, m.Source), c.relative(m.Source)
			}
		}
		definition := []any{s.only(append([]string{"image", "deploy", "depends_on", "restart", "sysctls", "post_start"}, keptKeys...)...), mounts}
		if b := c.Builder(s); b == nil {
			all.Images = append(all.Images, s.Image)
		} else {
			dir := fmt.Sprint(b.Build["context"])
			recipe, _ := os.ReadFile(absolute(dir, fmt.Sprint(cmp.Or(b.Build["dockerfile"], "Dockerfile")))) // it may be inline, or in a remote context
			recipe = fmt.Append(recipe, "\n", b.Build["dockerfile_inline"])
			for _, match := range baseImage.FindAllSubmatch(recipe, -1) {
				all.Images = append(all.Images, string(match[1]))
			}
			if definition = append(definition, string(recipe), b.Build["args"], b.Build["target"]); filepath.IsAbs(dir) {
				paths = append(paths, dir)
			}
		}
		all.Services[s.Name] = fmt.Sprintf("%x", sha256.Sum256([]byte(redactor.Replace(fmt.Sprint(definition)))))
	}
	for _, path := range sortedSet(paths) {
		if within(path, c.Source.Dir) {
			all.Shared = append(all.Shared, path)
		} else {
			all.Paths[c.relative(path)] = c.digest(path, redactor, secretFiles)
		}
	}
	all.Images = sortedSet(all.Images)
	return all
}

func (c *Copy) relative(path string) string {
	relative, _ := filepath.Rel(c.Source.Dir, path) // both are absolute
	return relative
}

// digest hashes the names and contents of the files at a path. A file that cannot be read counts as
// empty; copying it reports the error.
func (c *Copy) digest(path string, redactor *strings.Replacer, secretFiles []string) string {
	sum := sha256.New()
	_ = c.walk(path, func(file, relative string, info fs.FileInfo) error {
		switch {
		case info.IsDir() && slices.Contains([]string{"__pycache__", "node_modules"}, info.Name()):
			return fs.SkipDir
		case !info.Mode().IsRegular() || strings.HasSuffix(file, ".log") || slices.Contains(secretFiles, path+relative):
			return nil
		}
		fmt.Fprintf(sum, "%q", relative)
		if content, err := os.Open(file); err == nil {
			start, _ := io.ReadAll(io.LimitReader(content, largestConfig))
			_, _ = redactor.WriteString(sum, string(start))
			_, _ = io.Copy(sum, content)
			content.Close()
		}
		return nil
	})
	return fmt.Sprintf("%x", sum.Sum(nil))
}
