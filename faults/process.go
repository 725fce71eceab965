package faults

// Process identifies one process of a run, across all its restarts.
type Process struct {
	Name   string
	Role   Role
	Number int  // Node ID of a broker or number of an application's instance, from 1; 0 for clients.
	Spare  bool // Whether this is a spare broker or instance, which joins during the run.

	Service string // Name of an entry of application.processes; "" for application.command and the other roles.
	Store   bool   // Whether the process handles no inputs and stops last: a store of the application, or another service.
}

// IsInstance reports whether the process belongs to the service under test. Its stores do too.
func (p Process) IsInstance() bool { return p.Role == Application }

// HandlesInputs reports whether the process is an instance of the service under test, and no store.
func (p Process) HandlesInputs() bool { return p.IsInstance() && !p.Store }

// ServiceProcess returns the name, in a run, of a service that is neither a broker nor part of the
// application.
func ServiceProcess(service string) string { return string(Service) + "-" + service }
