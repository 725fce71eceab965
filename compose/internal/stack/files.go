package stack

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/scenarios"
)

// This file copies the files that a project binds.

// The types of mounts. The last two stand for secrets and configs that are not files.
const (
	bindMount     = "bind"
	volumeMount   = "volume"
	contentMount  = "content"
	variableMount = "variable"
)

// mountsOf lists a service's volumes, and then its secrets and configs.
func (p *Project) mountsOf(s *Service) []Mount {
	list := slices.Clone(s.Volumes)
	add := func(uses []Mount, defined map[string]Attachment, dir string) {
		for _, m := range uses {
			m.Target, m.ReadOnly = absolute(dir, cmp.Or(m.Target, m.Source)), true
			switch a := defined[m.Source]; {
			case a.External == true:
				m.Type = "external"
			case a.File != "":
				m.Type, m.Source = bindMount, a.File
			case a.Environment != "":
				m.Type, m.Source = variableMount, a.Environment
			default:
				m.Type, m.Source = contentMount, a.Content
			}
			list = append(list, m)
		}
	}
	add(s.Secrets, p.Secrets, "/run/secrets")
	add(s.Configs, p.Configs, "/")
	return list
}

// isFile reports whether a mount is a single file, which is copied into each container.
func (m Mount) isFile() bool {
	if m.Type != bindMount {
		return m.Type == contentMount || m.Type == variableMount
	}
	info, err := os.Stat(m.Source)
	return err == nil && info.Mode().IsRegular()
}

func hasEntries(dir string) bool {
	entries, err := os.ReadDir(dir)
	return len(entries) > 0 || errors.Is(err, fs.ErrPermission)
}

func holdsAny(dir string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	})
}

// bindChoice returns what compose.binds says of a directory, or "".
func (c *Copy) bindChoice(dir string) string {
	for name, choice := range c.Source.Binds {
		if absolute(c.Source.Dir, name) == dir {
			return choice
		}
	}
	return ""
}

func (c *Copy) checkBinds() error {
	for _, name := range slices.Sorted(maps.Keys(c.Source.Binds)) {
		if !slices.ContainsFunc(c.Names(), func(service string) bool {
			return slices.ContainsFunc(c.Services[service].Volumes, func(m Mount) bool { return m.Source == absolute(c.Source.Dir, name) })
		}) {
			return fmt.Errorf("compose.binds has %s, which no service binds; write its path from %s", name, c.Source.Dir)
		}
	}
	return nil
}

// startsEmpty reports whether a bound directory holds a service's data. Old messages and effects
// would spoil the run, and the files of a running database are inconsistent.
func (c *Copy) startsEmpty(dir string) bool {
	if choice := c.bindChoice(dir); choice != "" {
		return choice == scenarios.BindEmpty
	}
	for _, s := range c.Services {
		keepsData := c.first(s.Name).Role == faults.Broker || c.first(s.Name).Store
		for _, m := range s.Volumes {
			if m.Type != bindMount || m.Source != dir || m.ReadOnly || m.isFile() || within(dir, c.Source.Dir) {
				continue
			}
			usual := path.Dir(m.Target) == "/var/lib" || path.Dir(m.Target) == "/bitnami" || m.Target == "/bitnami" || m.Target == "/data/db"
			named := slices.ContainsFunc([]string{"data", "log", "logs", "mnesia", "store", "storage"}, func(end string) bool { return strings.HasSuffix(m.Target, end) })
			if usual || named && (keepsData || within("/var", m.Target) || within("/bitnami", m.Target)) || m.Target == c.Source.Data[s.Name] ||
				holdsAny(dir, "PG_VERSION", "ibdata1", "WiredTiger", "meta.properties", "mnesia", "dump.rdb", "appendonlydir", "jetstream") {
				return true
			}
		}
	}
	return false
}

// Upload is what one container gets before its first start. Each Target is a path in it.
type Upload struct {
	Container string
	Mounts    []Mount

	users map[string][]string // the containers that see each Target, if they are not Container
}

// usersOf lists the containers that see the files of a mount.
func (u Upload) usersOf(m Mount) []string {
	if users, shared := u.users[m.Target]; shared {
		return users
	}
	return []string{u.Container}
}

// WriteUpload writes an upload as a tar archive, to be extracted at /. It adds the size of the files
// to copied, which compose.max_copy limits.
func (c *Copy) WriteUpload(ctx context.Context, w io.Writer, u Upload, view View, copied *int64) error {
	archive := tar.NewWriter(w)
	for _, m := range u.Mounts {
		var err error
		if m.Type == bindMount {
			show := view(u.usersOf(m))
			err = c.walk(m.Source, func(file, relative string, info fs.FileInfo) error {
				*copied += info.Size()
				if *copied > c.Source.MaxCopy {
					return fmt.Errorf("the bound files exceed compose.max_copy (%d MiB); raise it", c.Source.MaxCopy>>20)
				}
				return cmp.Or(ctx.Err(), writeFile(archive, file, path.Join(m.Target, relative), info, show))
			})
			if err != nil {
				err = fmt.Errorf("copy %s: %w; a directory can also start empty, with compose.binds", m.Source, err)
			}
		} else {
			err = c.writeContent(ctx, archive, m)
		}
		if err != nil {
			return err
		}
	}
	return archive.Close()
}

// walk visits the files at a bound path that belong in its copy.
func (c *Copy) walk(source string, visit func(file, relative string, info fs.FileInfo) error) error {
	root := resolved(source)
	return filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		relative := strings.TrimPrefix(file, root)
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running copy of the project may remove files
			return nil
		case err != nil:
			return err
		case !info.IsDir() && !info.Mode().IsRegular() && info.Mode()&fs.ModeSymlink == 0:
			return nil
		case info.IsDir() && relative != "" && (info.Name() == ".git" || isResult(file)):
			return fs.SkipDir
		case info.IsDir() && c.startsEmpty(source+relative):
			return cmp.Or(visit(file, relative, info), fs.SkipDir)
		}
		return visit(file, relative, info)
	})
}

// isResult reports whether Pestle wrote a directory.
func isResult(dir string) bool {
	return holdsAny(dir, "results.ndjson") || holdsAny(dir, rundir.PlanName) && holdsAny(dir, rundir.HistoryDir)
}

func writeFile(archive *tar.Writer, file, name string, info fs.FileInfo, show func(*tar.Header)) error {
	link, _ := os.Readlink(file) // empty for other files
	header, err := tar.FileInfoHeader(info, link)
	if err != nil {
		return err
	}
	header.Name, header.Uname, header.Gname = strings.TrimPrefix(name, "/"), "", ""
	show(header)
	if err := archive.WriteHeader(header); err != nil || !info.Mode().IsRegular() {
		return err
	}
	content, err := os.Open(file)
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = io.CopyN(archive, content, header.Size)
	return err
}

// writeContent writes a secret or a config that is not a file.
func (c *Copy) writeContent(ctx context.Context, archive *tar.Writer, m Mount) error {
	content, set := m.Source, true
	if m.Type == variableMount {
		content, set = c.Variable(ctx, m.Source)
	}
	if !set {
		return fmt.Errorf("the file %s comes from the variable %s, which is not set; set it", m.Target, m.Source)
	}
	header := &tar.Header{
		Name: strings.TrimPrefix(m.Target, "/"), Size: int64(len(content)),
		Mode: numberOr(m.Mode, 0o444), Uid: int(numberOr(m.UID, 0)), Gid: int(numberOr(m.GID, 0)),
	}
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.WriteString(archive, content)
	return err
}

// numberOr reads a key that Compose prints as a number or a text, depending on its version.
func numberOr(key any, absent int64) int64 {
	number, err := strconv.ParseInt(fmt.Sprint(key), 0, 32)
	if err != nil {
		return absent
	}
	return number
}
