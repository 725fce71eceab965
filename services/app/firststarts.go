package app

import "pestle/faults"

// This file lets an instance exit while another service starts beside it, as a worker does whose table the
// other has yet to create.

// firstStarts tracks the instances that have never been ready. Only the driver's loop uses it.
type firstStarts struct {
	running  map[string]string // by instance, the service of each whose very first start is in progress
	repeated map[string]bool   // the instances whose next start counts as a first one too
}

// begin records a start that counts as an instance's first, and reports whether another service is starting.
func (f *firstStarts) begin(p faults.Process) (isAmongOthers bool) {
	if f.running == nil {
		f.running = map[string]string{}
		f.repeated = map[string]bool{}
	}
	if !f.repeated[p.Name] { // two services that keep exiting must not excuse each other
		f.running[p.Name] = p.Service
	}
	delete(f.repeated, p.Name)
	return f.hasOthers(p)
}

// end records that an instance is ready, has exited, or has used up its time.
func (f *firstStarts) end(p faults.Process) { delete(f.running, p.Name) }

// hasOthers reports whether an instance of another service is in its very first start.
func (f *firstStarts) hasOthers(p faults.Process) bool {
	for _, service := range f.running {
		if service != p.Service {
			return true
		}
	}
	return false
}

// repeat gives an instance that has exited a further first start.
func (f *firstStarts) repeat(p faults.Process) { f.repeated[p.Name] = true }

func (f *firstStarts) isRepeated(instance string) bool { return f.repeated[instance] }
