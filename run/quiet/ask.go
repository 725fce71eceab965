package quiet

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// pollEvery is the interval at which Ask checks for the response.
const pollEvery = 10 * time.Millisecond

// ErrNoHarness means that no running harness serves the request directory.
var ErrNoHarness = errors.New("cannot stop faults: no Pestle run is active")

// ErrRefused means that the harness refused to stop faults.
var ErrRefused = errors.New("the harness refused to stop the faults")

// Ask requests a fault-free period and waits until every fault has ended and every process
// is ready. No fault starts for the given number of seconds after that. Ask fails with
// ErrNoHarness, ErrRefused or the context's error.
func Ask(ctx context.Context, dir string, seconds int) (Answer, error) {
	if err := checkSeconds(seconds); err != nil {
		return Answer{}, err
	}
	if dir == "" {
		return Answer{}, fmt.Errorf("%w: %s is not set", ErrNoHarness, DirVariable)
	}
	if err := checkHarness(dir); err != nil {
		return Answer{}, err
	}
	var number [8]byte
	if _, err := rand.Read(number[:]); err != nil {
		return Answer{}, fmt.Errorf("generate a name for the stop-faults request: %w", err)
	}
	name := hex.EncodeToString(number[:])
	if err := write(dir, name+requestEnd, requestFile{Schema: schema, Seconds: seconds}); err != nil {
		return Answer{}, fmt.Errorf("write the stop-faults request: %w", err)
	}
	return await(ctx, dir, name)
}

// await waits for the response to the named request.
func await(ctx context.Context, dir, name string) (Answer, error) {
	path := filepath.Join(dir, name+answerEnd)
	for {
		// Check that the harness is alive before reading the response file. A harness
		// writes its responses before it exits, so in this order none is missed.
		gone := checkHarness(dir)
		data, err := readSmall(path)
		if err == nil {
			return consumeAnswer(path, data)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return Answer{}, fmt.Errorf("read the response to the stop-faults request: %w", err)
		}
		if gone != nil {
			return Answer{}, gone
		}
		select {
		case <-ctx.Done():
			// Withdraw the request if the harness has not read it yet.
			return Answer{}, errors.Join(ctx.Err(), removeIfExists(filepath.Join(dir, name+requestEnd)))
		case <-time.After(pollEvery):
		}
	}
}

// consumeAnswer removes a response file and parses its content, data.
func consumeAnswer(path string, data []byte) (Answer, error) {
	if err := removeIfExists(path); err != nil {
		return Answer{}, err
	}
	var file answerFile
	if err := decode(data, &file); err != nil {
		return Answer{}, fmt.Errorf("read the response %s: %w", path, err)
	}
	if file.Schema != schema {
		return Answer{}, fmt.Errorf("read the response %s: its schema version is %d, but this binary supports only %d", path, file.Schema, schema)
	}
	a := Answer{Quiet: file.Quiet, Until: file.Until, Reason: file.Reason}
	if !a.Quiet {
		return a, fmt.Errorf("%w: %s", ErrRefused, a.Reason)
	}
	return a, nil
}

func removeIfExists(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove a stop-faults file: %w", err)
	}
	return nil
}

// checkHarness returns nil if a harness holds the directory's lock, and ErrNoHarness if
// none does.
func checkHarness(dir string) error {
	file, err := os.Open(filepath.Join(dir, lockName))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s is not a run's directory for stop-faults requests", ErrNoHarness, dir)
	}
	if err != nil {
		return fmt.Errorf("check whether the harness is running: %w", err)
	}
	defer file.Close()
	switch err := unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB); {
	case errors.Is(err, unix.EWOULDBLOCK):
		return nil
	case err != nil:
		return fmt.Errorf("check whether the harness is running: lock %s: %w", file.Name(), err)
	}
	return fmt.Errorf("%w: the run that used %s has ended", ErrNoHarness, dir)
}
