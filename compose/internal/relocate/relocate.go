// Package relocate lets a dynamically linked program run in any image. "go install" links Pestle
// with this machine's C library, which an image may lack or have in another version. The program's
// copy therefore names copies of its loader and its libraries by their paths.
package relocate

import (
	"bytes"
	"cmp"
	"debug/elf"
	"fmt"
	"os"
	"path"
	"strconv"
	"strings"
)

// Dir holds the files in a container. A path in it replaces "libc.so.6" in the program, so it cannot
// be any longer.
const Dir = "/.pstl"

// Files returns the contents of Dir by path, with the program at Dir/name. A dynamically linked
// program may need only libraries that this process has loaded.
func Files(program, name string) (map[string][]byte, error) {
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{path.Join(Dir, name): content}
	if err := addLibraries(files, content, loadedLibraries()); err != nil {
		return nil, fmt.Errorf("prepare %s for containers: %w; build it with CGO_ENABLED=0, or use a release archive", program, err)
	}
	files[path.Join(Dir, name)] = withoutSections(content)
	return files, nil
}

// withoutSections cuts off what follows the last segment of a 64-bit program: its symbols and its data for
// debuggers. They are a quarter of Pestle's size, and Go's stack traces need neither.
func withoutSections(program []byte) []byte {
	// The fields of the header that describe the table of sections.
	const tableAt, tableEnd, countsAt, countsEnd = 0x28, 0x30, 0x3c, 0x40
	file, err := elf.NewFile(bytes.NewReader(program))
	if err != nil || file.Class != elf.ELFCLASS64 {
		return program
	}
	end := uint64(0)
	for _, segment := range file.Progs {
		end = max(end, segment.Off+segment.Filesz)
	}
	if end < countsEnd || end > uint64(len(program)) {
		return program
	}
	clear(program[tableAt:tableEnd])
	clear(program[countsAt:countsEnd])
	return program[:end]
}

// addLibraries changes the program in place, and adds what it loads to files. libraries has the path
// of each library by its name.
func addLibraries(files map[string][]byte, program []byte, libraries map[string]string) error {
	if !bytes.HasPrefix(program, []byte(elf.ELFMAG)) {
		return nil
	}
	file, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		return err
	}
	loader, names := file.Section(".interp"), file.Section(".dynstr")
	if loader == nil || names == nil {
		return nil
	}
	needed, err := file.DynValue(elf.DT_NEEDED)
	if err != nil {
		return err
	}
	offsets := []uint64{loader.Offset}
	for _, offset := range needed {
		offsets = append(offsets, names.Offset+offset)
	}
	var loaderContent []byte
	for i, offset := range offsets {
		old, _, _ := bytes.Cut(program[offset:], []byte{0})
		content, err := os.ReadFile(cmp.Or(libraries[string(old)], string(old)))
		moved := path.Join(Dir, strconv.Itoa(i))
		switch {
		case err != nil:
			return err
		case len(moved) > len(old):
			return fmt.Errorf("the name of its library %s is too short to be replaced", old)
		case i == 0:
			loaderContent = content
			content = withoutPreloadFile(content)
		case bytes.Equal(content, loaderContent): // the loader knows its own name
			continue
		}
		// Go's linker repeats a library's name for the table of symbol versions.
		table, was := program[names.Offset:][:names.Size], []byte("\x00"+string(old)+"\x00")
		clear(old)
		copy(old, moved)
		copy(table, bytes.ReplaceAll(table, was, []byte("\x00"+string(old)+"\x00")))
		files[moved] = content
	}
	return nil
}

// withoutPreloadFile returns a loader that does not add the libraries which an image lists for every
// program. They are built for the image's C library. Package preload deals with the variables.
func withoutPreloadFile(loader []byte) []byte {
	const list, absent = "/etc/ld.so.preload\x00", Dir + "/not.preload\x00" // of the same length
	return bytes.ReplaceAll(loader, []byte(list), []byte(absent))
}

// loadedLibraries returns the paths of this process's libraries, by the names that programs use.
func loadedLibraries() map[string]string {
	paths := map[string]string{}
	mappings, _ := os.ReadFile("/proc/self/maps") // without it, no library is found
	for line := range strings.Lines(string(mappings)) {
		_, name, _ := strings.Cut(strings.TrimSpace(line), " /")
		if file, err := elf.Open("/" + name); err == nil {
			if names, _ := file.DynString(elf.DT_SONAME); len(names) > 0 {
				paths[names[0]] = "/" + name
			}
			_ = file.Close() // it was only read
		}
	}
	return paths
}
