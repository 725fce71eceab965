package driver

import (
	"slices"
	"testing"

	"pestle/internal/filepoint"
	"pestle/run/internal/sweep/fileops"
)

// withDisks is a SyncTracer that lists the brokers whose disks it has synced.
type withDisks struct {
	*scripted
	synced []string
}

func (*withDisks) TraceSyncs(string) {}

func (h *withDisks) SyncDisk(broker string) error {
	h.synced = append(h.synced, broker)
	return nil
}

func TestOnlyASyncOfTheFileSystemSyncsTheDisk(t *testing.T) {
	host := &withDisks{scripted: newScripted(t)}
	l := begun(t, host)
	l.answerCall(fileops.Call{Broker: "broker-1", Op: filepoint.Sync, Path: "7.log"})
	l.answerCall(fileops.Call{Broker: "broker-1", Op: filepoint.SyncAll, Path: "."}) // as for io_submit
	l.answerCall(fileops.Call{Broker: "broker-2", Op: filepoint.SyncAll, Path: ".", SyncsFileSystem: true})
	if !slices.Equal(host.synced, []string{"broker-2"}) {
		t.Errorf("synced the disks of %v, want broker-2", host.synced)
	}
}
