package disk

import (
	"errors"
	"testing"

	"pestle/history/random"
	"pestle/internal/durability"
)

var durabilityNames = map[string]uint64{durability.Log: 1, durability.Other: 2, durability.New: 3}

func TestDurability(t *testing.T) {
	durability.Check(t, durability.Simulator, 64, func(t *testing.T, c durability.Case, seed uint64) durability.Files {
		d := New(random.New(seed, "durability"), Typical())
		var steps []durability.Step
		for _, name := range []string{durability.Log, durability.Other} {
			steps = append(steps,
				durability.Step{Call: durability.Create, File: name},
				durability.Step{Call: durability.Write, File: name, Data: durability.Initial()[name]},
				durability.Step{Call: durability.Fsync, File: name},
				durability.Step{Call: durability.SyncDirectory})
		}
		for _, s := range append(steps, c.Steps...) {
			if err := performStep(d, s); err != nil {
				t.Fatal(err)
			}
		}
		d.Crash(PowerLoss)
		files := durability.Files{}
		for name, number := range durabilityNames {
			if content, exists := d.Content(number); exists {
				files[name] = content
			}
		}
		return files
	})
}

func performStep(d *Disk, s durability.Step) (err error) {
	name := durabilityNames[s.File]
	file, _ := d.Lookup(name) // without a name, this is the directory
	switch s.Call {
	case durability.Create:
		d.Link(name)
	case durability.Write:
		_, _, err = d.WriteAt(file, s.Offset, s.Data)
		d.EndWrite()
	case durability.Fsync, durability.Fdatasync, durability.SyncDirectory:
		return d.EndSync(d.BeginSync(file))
	case durability.FailedFsync:
		d.Inject(Fault{Kind: SyncError, Times: 1})
		if d.EndSync(d.BeginSync(file)) == nil {
			return errors.New("the sync should have failed")
		}
	case durability.Rename:
		d.Rename(name, durabilityNames[s.To])
	case durability.Unlink:
		d.Unlink(name)
	case durability.Kill:
		d.Crash(Kill)
	case durability.Close:
	default:
		return errors.ErrUnsupported
	}
	return err
}
