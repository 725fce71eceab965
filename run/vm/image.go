package vm

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"pestle/internal/rundir"
	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
	"pestle/systems"
)

// imageSchema is the version of vm.json. It also stands for everything that a guest can observe
// and that an Image does not hold: the emulated machine, the fixed kernel parameters and the
// host's responses. A change to one of these needs a new version, beside the old one.
const imageSchema = 1

// Image lists all inputs of a guest. It is the content of vm.json in a run directory. The
// contents that the hashes name are in the user's cache, or in the directory vm-files of a pack.
type Image struct {
	Schema int       `json:"schema"`
	QEMU   Component `json:"qemu"`
	Kernel Component `json:"kernel"`
	Boot   string    `json:"boot_sha256"`      // of the boot archive, which holds Pestle and the kernel's modules
	Job    string    `json:"job"`              // a message.Job, exactly as the guest read it
	Tuning string    `json:"tuning,omitempty"` // kernel parameters besides the fixed ones

	Files map[string]hostfs.Entry `json:"files"` // what the guest learned about the host's files, by its own paths

	// Ticks holds the times, in ns on the guest's clock, at which the host told the guest to go on.
	// A replay can stop at each of them.
	Ticks []int64 `json:"ticks,omitempty"`
}

// Component identifies a program.
type Component struct {
	Version string `json:"version"`
	Hash    string `json:"sha256"`
}

// ReadImage reads the image of a run, and returns the hash of its file.
func ReadImage(dir string) (image Image, hash string, err error) {
	path := filepath.Join(dir, rundir.ImageName)
	text, err := os.ReadFile(path)
	if err != nil {
		return image, "", fmt.Errorf("read the run's image: %w", err)
	}
	if err := json.Unmarshal(text, &image); err != nil {
		return image, "", fmt.Errorf("read %s: %w", path, err)
	}
	if image.Schema != imageSchema {
		return image, "", fmt.Errorf("%s has schema %d, but this build of Pestle reads schema %d; use the build that recorded the run", path, image.Schema, imageSchema)
	}
	return image, hostfs.Hash(text), nil
}

func (m Image) write(dir string) (hash string, err error) {
	text, _ := json.MarshalIndent(m, "", " ") // cannot fail: it has only strings and numbers
	text = append(text, '\n')
	if err := os.WriteFile(filepath.Join(dir, rundir.ImageName), text, 0o644); err != nil {
		return "", fmt.Errorf("write the run's image: %w", err)
	}
	return hostfs.Hash(text), nil
}

// Noise returns the Options.Noise of the run, or 0 if the job is damaged.
func (m Image) Noise() (noise uint64) {
	var job message.Job
	if json.Unmarshal([]byte(m.Job), &job) == nil {
		_, _ = fmt.Sscanf(job.Seed, seedFormat, new(uint64), &noise)
	}
	return noise
}

// stopBefore returns the time of the last tick before t. The ticks are irregular while the guest
// is busy, so it cannot be computed. If none is recorded, the result is an estimate.
func (m Image) stopBefore(t int64) int64 {
	if i, _ := slices.BinarySearch(m.Ticks, t); i > 0 {
		return m.Ticks[i-1]
	}
	return t - int64(message.TickEvery)
}

// storeOf returns the user's store, extended by the contents that a run directory brings along.
// run may be "".
func storeOf(run string) (hostfs.Store, error) {
	releases, err := systems.Releases()
	store := hostfs.Store{filepath.Join(filepath.Dir(releases), rundir.ImageFilesDir)}
	if run != "" {
		store = append(store, filepath.Join(run, rundir.ImageFilesDir))
	}
	return store, err
}

// Content is one of the files that an exact replay needs.
type Content struct {
	Name string // its path in the guest, or a description
	Hash string // its name in the directory vm-files
	Path string // where this machine has it, or "" if it does not
}

// Contents returns the files that an exact replay of a run needs, besides QEMU.
func Contents(run string) ([]Content, error) {
	image, _, err := ReadImage(run)
	if err != nil {
		return nil, err
	}
	store, err := storeOf(run)
	if err != nil {
		return nil, err
	}
	list := []Content{{Name: kernelName, Hash: image.Kernel.Hash}, {Name: bootName, Hash: image.Boot}}
	for _, path := range slices.Sorted(maps.Keys(image.Files)) {
		if hash := image.Files[path].Hash; hash != "" && path != message.JobFile && path != message.PlanFile {
			list = append(list, Content{Name: path, Hash: hash})
		}
	}
	for i, c := range list {
		if _, list[i].Path, err = store.Get(c.Hash); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("the recorded copy of %s: %w", c.Name, err)
		}
	}
	return list, nil
}

// The names of two inputs, for people.
const (
	kernelName = "the kernel"
	bootName   = "the boot archive with Pestle's binary"
)

// differences names the inputs in which another image contradicts this one.
func (m Image) differences(o Image) (names []string) {
	for _, input := range []struct {
		name    string
		differs bool
	}{
		{fmt.Sprintf("QEMU (version %s, recorded with %s)", o.QEMU.Version, m.QEMU.Version), m.QEMU.Hash != o.QEMU.Hash},
		{kernelName, m.Kernel.Hash != o.Kernel.Hash},
		{"the kernel's parameters", m.Tuning != o.Tuning},
		{bootName, m.Boot != o.Boot},
		{"the scheduler seed, the working directory or the environment variables", m.Job != o.Job},
	} {
		if input.differs {
			names = append(names, input.name)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(m.Files)) {
		if now, seen := o.Files[path]; seen && m.Files[path].Differs(now) && path != message.JobFile {
			names = append(names, displayPath(path))
		}
	}
	return names
}
