package nsqclient

// State is the state of the client's connection to one broker.
type State uint8

// The states of a link. A producer publishes in Ready. A consumer sends SUB in Ready, and
// moves to Streaming when the broker accepts it.
const (
	Disconnected   State = iota + 1 // no connection exists or is needed
	Connecting                      // a dial is in progress
	Authenticating                  // waiting for the response to IDENTIFY
	Ready                           // the broker accepted IDENTIFY
	Streaming                       // subscribed, so deliveries may arrive
	Backoff                         // waiting to reconnect after a failure
	Fatal                           // the broker has repeatedly rejected this client
)

// signal is an input to a link's state machine.
type signal uint8

const (
	opened     signal = iota // the client needs a connection
	reached                  // the dial succeeded
	accepted                 // the broker accepted IDENTIFY
	subscribed               // the broker accepted SUB
	ended                    // the broker confirmed CLS, so no more deliveries follow
	lost                     // the connection failed, broke or timed out
	denied                   // the broker rejected IDENTIFY or SUB maxDenials times in a row
	waited                   // the backoff delay has elapsed
	closed                   // the client does not need the connection any more
)

// action is the side effect of a link's state transition.
type action uint8

const (
	undefined action = iota
	ignore           // ignore the signal and keep the current state
	dial
	identify
	begin   // publish the waiting sends, or subscribe
	receive // send RDY so that deliveries start
	rest    // change state without a side effect
	backOff // close the connection and schedule a reconnect
	hangUp
)

type transition struct {
	do action
	to State
}

// machine is the transition table: it maps a state and a signal to an action and the next
// state. Every state that waits for the broker has a deadline (see link.due), after which
// the connection counts as lost.
//
//det:table never written
var machine = [...][closed + 1]transition{
	Disconnected: {
		opened: {dial, Connecting}, reached: {do: ignore}, accepted: {do: ignore},
		subscribed: {do: ignore}, ended: {do: ignore}, waited: {do: ignore},
		lost: {do: ignore}, denied: {do: ignore}, closed: {do: ignore},
	},
	Connecting: {
		opened: {do: ignore}, reached: {identify, Authenticating}, accepted: {do: ignore},
		subscribed: {do: ignore}, ended: {do: ignore}, waited: {do: ignore},
		lost: {backOff, Backoff}, denied: {backOff, Fatal}, closed: {hangUp, Disconnected},
	},
	Authenticating: {
		opened: {do: ignore}, reached: {do: ignore}, accepted: {begin, Ready},
		subscribed: {do: ignore}, ended: {do: ignore}, waited: {do: ignore},
		lost: {backOff, Backoff}, denied: {backOff, Fatal}, closed: {hangUp, Disconnected},
	},
	Ready: {
		opened: {do: ignore}, reached: {do: ignore}, accepted: {do: ignore},
		subscribed: {receive, Streaming}, ended: {do: ignore}, waited: {do: ignore},
		lost: {backOff, Backoff}, denied: {backOff, Fatal}, closed: {hangUp, Disconnected},
	},
	Streaming: {
		opened: {do: ignore}, reached: {do: ignore}, accepted: {do: ignore},
		subscribed: {do: ignore}, ended: {rest, Ready}, waited: {do: ignore},
		lost: {backOff, Backoff}, denied: {backOff, Fatal}, closed: {hangUp, Disconnected},
	},
	Backoff: {
		opened: {do: ignore}, reached: {do: ignore}, accepted: {do: ignore},
		subscribed: {do: ignore}, ended: {do: ignore}, waited: {dial, Connecting},
		lost: {do: ignore}, denied: {do: ignore}, closed: {rest, Disconnected},
	},
	Fatal: {
		opened: {do: ignore}, reached: {do: ignore}, accepted: {do: ignore},
		subscribed: {do: ignore}, ended: {do: ignore}, waited: {do: ignore},
		lost: {do: ignore}, denied: {do: ignore}, closed: {rest, Disconnected},
	},
}
