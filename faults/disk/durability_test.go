package disk

import (
	"errors"
	"testing"

	"pestle/faults"
	"pestle/internal/durability"
	"pestle/internal/testsize"
)

func TestDurability(t *testing.T) {
	testsize.Slow(t)
	durability.Check(t, durability.BrokerDisk, 4, func(t *testing.T, c durability.Case, seed uint64) durability.Files {
		path := t.TempDir()
		durability.WriteInitial(t, path)
		d, err := Open(path, Options{})
		for _, s := range c.Steps {
			switch {
			case err != nil:
			case s.Call == durability.Kill:
				d, err = Open(path, Options{})
			default:
				err = performStep(d, s)
			}
		}
		if err == nil {
			_, err = d.PowerLoss(seed)
		}
		if err != nil {
			t.Fatal(err)
		}
		return durability.Read(t, path)
	})
}

func performStep(d *Dir, s durability.Step) error {
	open := d.Open
	switch s.Call {
	case durability.SyncDirectory:
		return d.Sync()
	case durability.Rename:
		return d.Rename(s.File, s.To)
	case durability.Unlink:
		return d.Remove(s.File)
	case durability.Create:
		open = d.Create
	}
	f, err := open(s.File)
	if err != nil {
		return err
	}
	switch s.Call {
	case durability.Write:
		_, err = f.WriteAt(s.Data, s.Offset)
	case durability.Fsync, durability.Fdatasync:
		err = f.Sync()
	case durability.FailedFsync:
		err = d.Impose(faults.Fault{Ref: 1, Kind: faults.FsyncError, Count: 1}, 1)
		if err == nil && f.Sync() == nil {
			err = errors.New("the sync should have failed")
		}
	case durability.Create, durability.Close:
	default:
		err = errors.ErrUnsupported
	}
	return errors.Join(err, f.Close())
}
