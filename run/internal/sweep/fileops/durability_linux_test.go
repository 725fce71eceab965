package fileops

import (
	"os"
	"testing"

	"pestle/internal/durability"
	"pestle/internal/filepoint"
)

func TestDurability(t *testing.T) {
	durability.Check(t, durability.Sweep, 1, func(t *testing.T, c durability.Case, _ uint64) durability.Files {
		b := newBroker(t)
		must(0, os.Remove(b.data+"/old"))
		durability.WriteInitial(t, b.data)
		u := Unsynced{Dir: b.data}
		failsSync := c.Has(durability.FailedFsync)
		for _, command := range c.Commands(b.data) {
			printed := b.runCommand(t, command, func(call Call) Answer {
				if call.Op == filepoint.Sync && failsSync {
					failsSync = false
					u.SyncFailed(call)
					return (&Failure{Fault: filepoint.RetriedSync}).Answer(call)
				}
				u.Observe(call)
				return Proceed
			})
			if printed != "" {
				t.Fatal(printed)
			}
		}
		must(0, u.LoseAll())
		return durability.Read(t, b.data)
	})
}
