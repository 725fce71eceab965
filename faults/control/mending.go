package control

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Mending is the path of the file that lists the disk faults to heal at the broker's next
// start. It is relative to the data directory. The file is needed because a stopped broker
// cannot be asked to repair its corrupted sectors.
const Mending = ".chaos/mend"

// maxMending is the maximum size, in bytes, of the file that lists the faults to heal at
// the next start. It is enough for all faults of a plan.
const maxMending = 64 << 10

// Mend asks a stopped broker to repair, at its next start, the disk damage of the fault
// numbered ref. A broker of BrokerCommand must have opened the data directory
// before.
func Mend(data string, ref int) error {
	f, err := os.OpenFile(filepath.Join(data, Mending), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("record that fault %d is healed: %w", ref, err)
	}
	_, err = fmt.Fprintln(f, ref)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("record that fault %d is healed: %w", ref, err)
	}
	return nil
}

// ToMend returns, in order, the numbers of the faults that were healed while the broker was
// stopped and whose damage it must now repair. It returns nil if there are none.
func ToMend(data string) (refs []int, err error) {
	f, err := os.Open(filepath.Join(data, Mending))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the list of healed faults: %w", err)
	}
	defer f.Close()
	lines := bufio.NewScanner(io.LimitReader(f, maxMending))
	for lines.Scan() {
		ref, err := strconv.Atoi(strings.TrimSpace(lines.Text()))
		if err != nil {
			return nil, fmt.Errorf("%s: %q is not a fault number; remove the line", f.Name(), lines.Text())
		}
		refs = append(refs, ref)
	}
	return refs, lines.Err()
}

// Mended removes the file that lists the faults to repair. Call it once they are repaired.
func Mended(data string) error {
	if err := os.Remove(filepath.Join(data, Mending)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the list of healed faults: %w", err)
	}
	return nil
}
