package pack

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/run/vm"
)

// addImage adds the list of a vm run's inputs, and finds their contents. Those go into a second
// archive, because they exceed the size of an attachment and cannot be redacted.
func (p *packer) addImage(o Options) error {
	if p.finding.Run.VM == nil {
		return nil
	}
	list, err := p.read(rundir.ImageName, maxTotal/4)
	if err != nil || list == nil {
		return err
	}
	if p.contents, err = vm.Contents(p.finding.Dir); err != nil {
		return err
	}
	image, _, err := vm.ReadImage(p.finding.Dir)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(p.finding.Plan.Target.Auth.Files(), func(file string) bool {
		real, _ := filepath.EvalSymlinks(file) // a file that is gone has only its recorded name
		return image.Files[file].Hash != "" || image.Files[real].Hash != ""
	}) {
		p.omit("The files for an exact replay are left out, because they include those of target.auth.")
		return nil
	}
	personal, private := image.PersonalFiles()
	private = slices.Compact(slices.Sorted(slices.Values(append(private, p.filesWithSecrets(personal)...))))
	if len(private) > 0 && !o.IncludePrivate { // the list is left out too, because it has their hashes
		p.omit("The files for an exact replay are left out, because some are private.")
		p.Warnings = append(p.Warnings, "The guest read these private files: "+strings.Join(private, ", ")+". To pack them, unredacted, add --include-private.")
		return nil
	}
	p.add(rundir.ImageName, list)
	for _, c := range p.contents {
		if c.Path == "" {
			p.omit("The files for an exact replay are left out, because the cache no longer has %s.", c.Name)
			return nil
		}
	}
	p.Image = strings.TrimSuffix(p.Archive, ".tar.gz") + "-image.tar.gz"
	if _, err := os.Lstat(p.Image); err == nil {
		return fmt.Errorf("%s exists already; remove it, or name another file with --out", p.Image)
	}
	p.ImageFiles, p.imageMode = personal, 0o644
	if len(private) > 0 {
		p.imageMode = 0o600
		p.Warnings = append(p.Warnings, "The image archive has private files: "+strings.Join(private, ", ")+".")
	}
	if p.planRedacted {
		p.Warnings = append(p.Warnings, redactedReplay)
	}
	p.Warnings = append(p.Warnings, "The image archive holds, unredacted, every file of this machine that the guest read. They are the entries of vm.json that have a hash.")
	return nil
}

// filesWithSecrets returns those of the named files of the image that hold a secret which Pestle knows.
func (p *packer) filesWithSecrets(names []string) (found []string) {
	known := p.redactor.Known()
	for _, c := range p.contents {
		if !slices.Contains(names, c.Name) {
			continue
		}
		content, _ := os.ReadFile(c.Path) // a file that is gone is not packed
		isInFile := func(k secret.Known) bool {
			return secret.IsDistinctive(k.Value) && bytes.Contains(content, []byte(k.Value))
		}
		if slices.ContainsFunc(known, isInFile) {
			found = append(found, c.Name)
		}
	}
	return found
}

// writeImage writes the second archive, if there is one. It unpacks into the first one's directory.
func (p *packer) writeImage() error {
	if p.Image == "" {
		return nil
	}
	file, err := os.OpenFile(p.Image, os.O_WRONLY|os.O_CREATE|os.O_EXCL, p.imageMode)
	if err != nil {
		return err
	}
	if err = errors.Join(p.writeContents(file), file.Close()); err != nil {
		return errors.Join(err, os.Remove(p.Image))
	}
	return nil
}

func (p *packer) writeContents(to io.Writer) error {
	compressed := gzip.NewWriter(to)
	archive := tar.NewWriter(compressed)
	written := map[string]bool{}
	for _, c := range p.contents {
		if written[c.Hash] {
			continue
		}
		written[c.Hash] = true
		content, err := os.ReadFile(c.Path)
		if err != nil {
			return err
		}
		if err := archive.WriteHeader(&tar.Header{Name: path.Join(p.name, rundir.ImageFilesDir, c.Hash), Mode: 0o644, Size: int64(len(content))}); err != nil {
			return err
		}
		if _, err := archive.Write(content); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}

const redactedReplay = "The plan was redacted, so a replay is not exact: it reports DIFFERENT, and may not fail."

func (p *packer) describeExactReplay(m *markdown) {
	m.code("sh",
		"tar xzf "+format.QuotedPath(filepath.Base(p.Archive)),
		"tar xzf "+format.QuotedPath(filepath.Base(p.Image)),
		"pestle replay "+p.name)
	promise := "With that version it repeats event for event."
	if p.planRedacted {
		promise = redactedReplay
	}
	m.paragraph("The run was recorded in an emulated machine, with QEMU " + p.finding.Run.VM.QEMU + ". " + promise +
		" It needs Linux on x86-64 and no root. The second archive has the kernel and all programs of the run.")
}
