// Package promise checks every change of a message's state, from the facts that the brokers report.
// It knows the exact order and time of each change, so no fault excuses a wrong one.
//
// The Tracker has a plain copy of the replicated state, with one record for each message. It applies
// every committed entry by its own rules, and compares the result with the broker's state. It lives
// outside the brokers, so it outlives restarts and snapshots. Its memory is bounded by the messages
// and keys that are still stored.
//
// An Observer follows what one broker does as a leader. It verifies the reason for each delivery,
// retry, death and expiry, and that the leader's next progress entry records the change. That entry
// binds all later leaders, through the Tracker.
//
//	tracker := promise.New(0)
//	o := tracker.Watch(node, shared) // at every start of a broker
//	breach := o.Observe(now, &fact)  // for each of its facts
//	breach = o.Audit(diskWorks)      // at most four times a second
//
//det:ring0
package promise
