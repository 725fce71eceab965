package sim

import (
	"pestle/faults"
	"pestle/run"
	"pestle/sim/internal/disk"
)

// diskInjection returns the functions that inject and heal a disk fault, or false if k is
// not a disk fault.
func diskInjection(k faults.Kind) (injection, bool) {
	switch k {
	case faults.DiskFull:
		return diskFault(disk.Full), true
	case faults.DiskSlow:
		return diskFault(disk.Slow), true
	case faults.DiskStuck:
		return diskFault(disk.Stuck), true
	case faults.DiskReadError:
		return diskFault(disk.ReadError), true
	case faults.DiskWriteShort:
		return diskFault(disk.ShortWrite), true
	case faults.FsyncError:
		return diskFault(disk.SyncError), true
	case faults.BitRot:
		return diskFault(disk.BitRot), true
	case faults.MisdirectedWrite:
		return diskFault(disk.Misdirected), true
	case faults.LostWrite:
		return diskFault(disk.LostWrite), true
	}
	return injection{}, false
}

func diskFault(kind disk.Kind) injection {
	return injection{
		begin: func(w *world, _ int64, a action) {
			f, b := a.fault, w.brokerOf(a.process)
			b.disk.Inject(disk.Fault{
				Kind: kind, Permille: f.Rate, Times: f.Count, Factor: f.Factor, OnlyMessages: f.Files == faults.MessageFiles,
				Felt: w.effectCallback(a),
				MetMessages: func() {
					w.notifyMachine(run.Event{Kind: run.Touched, Ref: f.Ref, Process: a.process.name, MetMessages: true})
				},
			})
		},
		end: func(w *world, now int64, a action) {
			b := w.brokerOf(a.process)
			b.disk.Heal(kind)
			switch kind {
			case disk.Stuck:
				b.retryStuck(now)
			case disk.Slow:
				b.speedUp(now, a.fault.Factor)
			}
		},
	}
}

// brokerOf returns the broker that runs in p, which must be a broker process. Plan
// validation ensures that disk faults only target brokers.
func (w *world) brokerOf(p *process) *broker { return p.node.(*broker) }

// diskFaultHits returns how often each kind of fault took effect on d.
func diskFaultHits(d *disk.Disk) (list []Bites) {
	for kind := disk.Full; kind <= disk.LostWrite; kind++ {
		if n := d.Bites(kind); n > 0 {
			list = append(list, Bites{kind.String(), n})
		}
	}
	return list
}
