package antithesis

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"pestle/scenarios"
)

const (
	topic   = "pestle-composer"
	ordered = "ordered" // channel read only by consumer-ordered-1
	shared  = "shared"  // channel read by any number of consumers

	msgTimeout = 5 * time.Second
	maxReady   = 20 // the largest RDY of any consumer

	// maxActor is the size limit, in bytes, of the file that describes an actor (a producer or
	// consumer). Real files have a few hundred bytes.
	maxActor = 64 << 10
)

// channels returns the names of the topic's channels.
func channels() []string { return []string{ordered, shared} }

// actor is one producer or consumer.
type actor struct {
	name string
	plan scenarios.Plan // a plan that contains only this actor
	file *os.File       // the actor's file, locked while this process uses the actor

	broker string // the only address that the actor connects to; "" for all brokers
}

// release unlocks this producer or consumer, so that other test commands can run it.
func (a *actor) release() { a.file.Close() }

// errLocked means that another process is already running the producer or consumer.
var errLocked = errors.New("another Antithesis test command is already running this producer or consumer")

// workload returns the settings that all producers and consumers share. The timeouts assume
// a broker on the same machine.
func workload() scenarios.Workload {
	return scenarios.Workload{
		Topic: topic, Tries: 4, Backoff: int64(100 * time.Millisecond), Timeout: int64(time.Second),
		MsgTimeout: int64(msgTimeout),
	}
}

// newProducer creates a producer with random rate, concurrency and message sizes. Its
// payloads are derived from its name, so it can reproduce them after a restart.
func (g *commandEnv) newProducer() (*actor, error) {
	largest := oneOf(1, 100, 1<<10, 1<<12, 1<<16)
	interval, pending := between(time.Millisecond, 20*time.Millisecond), oneOf(1, 2, 8)
	return g.newActor("producer-", func(name string, n uint64) scenarios.Workload {
		w := workload()
		w.Producers = []scenarios.Producer{{Name: name, Interval: int64(interval), Pending: pending, MinSize: 1, MaxSize: largest, Seed: n}}
		return w
	})
}

// newSharedConsumer creates a consumer of the shared channel that requeues the given share of
// messages, in permille.
func (g *commandEnv) newSharedConsumer(requeue int64) (*actor, error) {
	ready := oneOf(1, 2, 5, maxReady)
	return g.newActor("consumer-"+shared+"-", func(name string, n uint64) scenarios.Workload {
		return consumer(name, shared, ready, requeue, n)
	})
}

func consumer(name, channel string, ready int, requeue int64, seed uint64) scenarios.Workload {
	w := workload()
	w.Consumers = []scenarios.Consumer{{
		Name: name, Channel: channel, InFlight: ready,
		RequeuePermille: requeue, RequeueDelay: int64(50 * time.Millisecond), Seed: seed,
	}}
	return w
}

// orderedConsumer locks and returns the only consumer of the channel named "ordered". It
// fails with errLocked while another process runs that consumer.
func (g *commandEnv) orderedConsumer() (*actor, error) {
	const name = "consumer-" + ordered + "-1"
	if err := g.write(name, consumer(name, ordered, maxReady, 100, 1)); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return g.take(name)
}

// newActor creates and locks a producer or consumer. Its name is the prefix plus the next
// unused number.
func (g *commandEnv) newActor(prefix string, of func(name string, n uint64) scenarios.Workload) (*actor, error) {
	names, err := g.names()
	if err != nil {
		return nil, err
	}
	n := uint64(0)
	for _, name := range names {
		if digits, ok := strings.CutPrefix(name, prefix); ok {
			had, _ := strconv.ParseUint(digits, 10, 31) // a suffix that is not a number counts as 0
			n = max(n, had)
		}
	}
	for n++; ; n++ {
		name := prefix + strconv.FormatUint(n, 10)
		err := g.write(name, of(name, n))
		if errors.Is(err, fs.ErrExist) {
			continue // another command took this name first
		}
		if err != nil {
			return nil, err
		}
		a, err := g.take(name)
		if errors.Is(err, errLocked) {
			continue // the final check, which repairs every client's history, locked this client first
		}
		return a, err
	}
}

func (g *commandEnv) path(name string) string { return filepath.Join(g.State, "actors", name+".json") }

// write atomically creates the file that describes a producer or consumer. It fails with
// fs.ErrExist if the file exists.
func (g *commandEnv) write(name string, w scenarios.Workload) error {
	content, err := json.Marshal(w)
	if err != nil {
		panic("antithesis: encode " + name + ": " + err.Error()) // encoding integers and strings cannot fail
	}
	temp, err := os.CreateTemp(filepath.Join(g.State, "actors"), ".new-")
	if err != nil {
		return fmt.Errorf("create the file that describes client %s: %w", name, err)
	}
	_, err = temp.Write(content)
	err = errors.Join(err, temp.Chmod(0o644), temp.Close())
	if err == nil {
		err = os.Link(temp.Name(), g.path(name))
	}
	if err = errors.Join(err, os.Remove(temp.Name())); err != nil {
		return fmt.Errorf("create the file that describes client %s: %w", name, err)
	}
	return nil
}

// take locks the named producer or consumer and reads its plan. It fails with errLocked if
// another process holds the lock.
func (g *commandEnv) take(name string) (*actor, error) {
	file, err := os.Open(g.path(name))
	if err != nil {
		return nil, fmt.Errorf("lock client %s: %w", name, err)
	}
	a := &actor{name: name, file: file}
	if err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		a.release()
		if errors.Is(err, unix.EWOULDBLOCK) {
			err = errLocked
		}
		return nil, fmt.Errorf("lock client %s: %w", name, err)
	}
	if a.plan.Workload, err = g.read(name); err != nil {
		a.release()
		return nil, err
	}
	return a, nil
}

// read reads and validates the file that describes a producer or consumer.
func (g *commandEnv) read(name string) (scenarios.Workload, error) {
	var w scenarios.Workload
	info, err := os.Stat(g.path(name))
	if err == nil && info.Size() > maxActor {
		err = fmt.Errorf("the file has %d bytes, but the limit is %d", info.Size(), maxActor)
	}
	var content []byte
	if err == nil {
		content, err = os.ReadFile(g.path(name))
	}
	if err == nil {
		d := json.NewDecoder(bytes.NewReader(content))
		d.DisallowUnknownFields()
		err = d.Decode(&w)
	}
	if err == nil && len(w.Producers)+len(w.Consumers) != 1 {
		err = errors.New("the file must describe exactly one producer or consumer")
	}
	if err != nil {
		return w, fmt.Errorf("read the client file %s: %w", g.path(name), err)
	}
	return w, nil
}

// names returns the sorted names of all producers and consumers created so far.
func (g *commandEnv) names() ([]string, error) {
	entries, err := os.ReadDir(filepath.Join(g.State, "actors"))
	if err != nil {
		return nil, fmt.Errorf("list the client files: %w", err)
	}
	var names []string
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), ".json"); ok && !strings.HasPrefix(name, ".") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}
