package hazards

import "pestle/faults"

// This file is all that an observer sees of the checker. Times are in nanoseconds.

// AnyBroker is the number of an unidentified broker, or of all. Brokers are numbered from 1.
const AnyBroker = 0

// Run is the state of a run that the checker tracks for several hazards or properties.
type Run interface {
	Now() int64
	// Brokers returns the present size of the cluster.
	Brokers() int
	// Promises returns what the target promises.
	Promises() Promises
	// Leaders returns the brokers that lead a group. It is empty if the history names none.
	Leaders() []int
	// Backlog returns the number of unfinished messages, and when the oldest of them was first sent.
	Backlog() (messages int, firstSent int64)
	// Reaches reports whether a send of the producer may go to the broker now.
	Reaches(producer string, broker int) bool
	// IsBusy reports whether a process is a producer that has just been sending, or a consumer that has
	// just been receiving.
	IsBusy(process string) (sending, receiving bool)
	// Failover returns how the clients have fared since a fault last ended a broker.
	Failover() Failover
	// Watch makes the checker set the outage's field Proven once a message has come through it.
	Watch(*Outage)
}

// Failover is how the clients have fared while a broker was down.
type Failover struct {
	Awaited bool // The outage lasts until they are served, or have missed their deadline.
	Served  bool // The other brokers have served every producer and every channel.
	Failed  bool // A client has missed that deadline.
}

// Promises holds what a target promises about its cluster.
type Promises struct {
	Recovery    int64 // The bound on a recovery; 0 if there is none.
	Available   bool  // It serves while a minority of its brokers is down.
	Independent bool  // Its brokers do not replicate, so a crash meets only the messages of that broker.
	Retries     bool  // Its producers may send a message again, with an ID by which a broker could know it.
}

// Observer finds the evidence of one hazard in one run. Each function but Evidence may be nil.
type Observer struct {
	FaultBegan func(*Fault) // A fault has taken effect on a broker, or between two.
	FaultEnded func(*Fault) // Such a fault has ended.
	HitClient  func(*Fault) // A fault has taken effect on a client, or on its link.
	FailedCall func(*Fault) // A fault has failed a call on a file that holds messages.

	Exited    func(broker int) // A broker has ended by itself.
	Restarted func(broker int) // Its process has been started again.
	Ready     func(broker int)
	Replaced  func(Replacement)

	Struck      func(Received)   // A fault has taken effect while the links of a broker were limited.
	ReplicaRead func(broker int) // A replica on that broker has been read whole, and was up to date.

	MemoryLimited func(phrase string) // The setup has the limit on a broker's memory that the phrase describes.
	MemoryFull    func(broker int)    // A broker has reached it.

	Sent        func(producer string, size int)
	Resent      func(firstSent int64) // A message is sent again, because an earlier send got no answer.
	Acked       func(producer string, size int)
	Redelivered func(Hold)  // A message has come again, although its consumer had not answered.
	Released    func(Delay) // A message that a broker had to keep back has been delivered.

	// Evidence sums up the run so far. It changes nothing, so more events may follow.
	Evidence func(End) Evidence
}

// Evidence is what a run has shown of a hazard.
type Evidence struct {
	Count    int64  // how often the hazard has occurred
	Unserved int64  // the longest time in which no publish was acknowledged meanwhile, if the hazard measures that
	Why      string // a clause that says why a run that tried to test the hazard did not

	Inapplicable bool // The history shows no sign that the setup can have the hazard, so the result does not list it.
}

// Fault is a fault that has taken effect on one process or link.
type Fault struct {
	Spec              *faults.Spec
	Target, Peer      string
	Broker, OtherEnd  int // The numbers of Target and Peer, unless either is a client.
	Began             int64
	UndoesDirectories bool
	// IsVoid reports whether the history shows that the target has kept working.
	IsVoid func() bool
}

// Replacement is a change of the leader of a group.
type Replacement struct {
	Former    int // The broker that led.
	New       int
	Requested bool // The harness may have asked for the change.
	Restarts  int  // The number of brokers that have been down since the former was last known to lead.
}

// Received is what the other brokers have sent to a broker since its links were limited.
type Received struct {
	Broker int
	Bytes  int64
}

// Hold is a delivery that its consumer has not answered, and what has happened since.
type Hold struct {
	Consumer     string
	Since        int64  // The time of the delivery.
	ReassignedTo string // Another consumer that has been assigned a partition since, and now gets the message, or "".

	Shared       bool // The channel has several consumers.
	Died         bool // The consumer has died.
	Returned     bool // It has come back before the message did.
	LeaseIsOver  bool
	BrokerChange bool // A broker has restarted or taken over, which releases every message.
	Disturbed    bool // A fault or an incident may have brought the message back.
}

// Delay is a time for which a broker had to keep a message back.
type Delay struct {
	From, To int64
	Broker   int // The one that has delivered it afterwards.
}

// End is the state of a run when its verdict is taken.
type End struct {
	// If messages were lost or stranded, these fields describe them. They are evidence too.
	OldestMissing int64 // when the oldest was acknowledged; later than every event if none is missing
	Holds         []Hold
	Delays        []Delay

	Unavailable bool // The producers have missed a deadline.
	Replicas    ReplicaRead
}

// ReplicaRead describes the read of the replicas.
type ReplicaRead struct {
	Begun, Complete bool
	Failure         string   // A clause that says why not every replica was judged, or "".
	Replicas        int64    // The number that were read.
	Brokers         []string // Those that have a replica.
	Owing           []string // Those of Brokers that had to store a message.
	MissesFaults    bool     // The replicas keep every message, but had none from before the end of the faults.
}

// countIf returns Evidence with the number of items that match.
func countIf[T any](list []T, matches func(T) bool) (e Evidence) {
	for _, item := range list {
		if matches(item) {
			e.Count++
		}
	}
	return e
}

// byBroker holds a value for each broker number. The zero value is ready for use.
type byBroker[T any] []T

func (list *byBroker[T]) of(broker int) *T {
	for len(*list) <= broker {
		*list = append(*list, *new(T))
	}
	return &(*list)[broker]
}

// exceedsRecovery reports whether more than the recovery bound has passed since a time.
func exceedsRecovery(run Run, since int64) bool {
	bound := run.Promises().Recovery
	return bound > 0 && run.Now()-since > bound
}
