package compat

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// The parts of a recording. The package comment says what each holds.
const (
	factsPart     = "facts.txt"
	contentsPart  = "contents.txt"
	scenariosPart = "scenarios.tar"
	storedPart    = "stored.tar"
	causesPart    = "causes.tar"
	examplesPart  = "examples.tar"
	filesPart     = "files.tar"
)

const (
	baseFile    = "base.txt" // names the release to which the patches of a recording apply
	patchSuffix = ".zst"
	// patchWindow is how far back a patch can refer. It must span a part and the base's part.
	patchWindow = 128 << 20
)

// recording is the directory that holds what was recorded of one release.
//
// Each part is a patch to the same part of an earlier release, the base, so a recording stores
// only what is new. A patch is a Zstandard frame whose dictionary is the base's part, as
// "zstd --patch-from" writes it. The recordings up to 0.4.0 have no base, and store whole parts.
type recording string

func recordingOf(testdata, release string) recording {
	return recording(filepath.Join(testdata, "releases", release))
}

// manualOf returns the recording of the latest release's manual. It has no base.
func manualOf(testdata string) recording { return recording(filepath.Join(testdata, "manual")) }

func (r recording) path(name string) string { return filepath.Join(string(r), name) }

// begin empties the recording. base is the name of another recording, or "" for none.
func (r recording) begin(base string) error {
	if err := os.RemoveAll(string(r)); err != nil {
		return err
	}
	if base == "" {
		return os.MkdirAll(string(r), 0o755)
	}
	return writeFile(r.path(baseFile), []byte(base+"\n"))
}

// readBase returns a part of the base. It is empty if there is no base, or the base lacks the part.
func (r recording) readBase(part string) ([]byte, error) {
	name, err := os.ReadFile(r.path(baseFile))
	if err != nil {
		return nil, ignoreMissing(err)
	}
	base := recording(filepath.Join(string(r), "..", strings.TrimSpace(string(name))))
	data, err := base.read(part)
	return data, ignoreMissing(err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// write stores a part as a patch.
func (r recording) write(part string, data []byte) error {
	base, err := r.readBase(part)
	if err != nil {
		return err
	}
	options := []zstd.EOption{zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(patchWindow), zstd.WithEncoderConcurrency(1)}
	if len(base) > 0 {
		options = append(options, zstd.WithEncoderDictRaw(0, base))
	}
	encoder, err := zstd.NewWriter(nil, options...)
	if err != nil {
		return err
	}
	return writeFile(r.path(part+patchSuffix), encoder.EncodeAll(data, nil))
}

// read returns a part. The error is fs.ErrNotExist if the recording lacks it.
func (r recording) read(part string) ([]byte, error) {
	file := r.path(part + patchSuffix)
	if !exists(file) {
		return r.readWhole(part)
	}
	patch, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	base, err := r.readBase(part)
	if err != nil {
		return nil, err
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderDictRaw(0, base), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer decoder.Close()
	data, err := decoder.DecodeAll(patch, nil)
	if err != nil {
		return nil, fmt.Errorf("%s does not fit the release in %s; record this release again: %w", file, baseFile, err)
	}
	return data, nil
}

// readWhole reads a part that is no patch.
func (r recording) readWhole(part string) ([]byte, error) {
	name, isArchive := strings.CutSuffix(part, ".tar")
	if isArchive {
		return readGzip(r.path(name + ".tgz"))
	}
	return os.ReadFile(r.path(part))
}

// pack stores the regular files under dir for which keep returns true.
func (r recording) pack(part, dir string, keep func(name string) bool) error {
	archive, err := pack(dir, keep)
	if err != nil {
		return err
	}
	return r.write(part, archive)
}

// unpack extracts a part that pack stored.
func (r recording) unpack(part, dir string) error {
	archive, err := r.read(part)
	if err != nil {
		return err
	}
	if err = unpack(bytes.NewReader(archive), dir); err != nil {
		return fmt.Errorf("%s: %w", r.path(part), err)
	}
	return nil
}

func (r recording) writeFacts(part string, f Facts) error {
	text, err := f.format()
	if err != nil {
		return err
	}
	return r.write(part, text)
}

func (r recording) readFacts(part string) (Facts, error) {
	text, err := r.read(part)
	if err != nil {
		return nil, err
	}
	return parseFacts(r.path(part), text)
}
