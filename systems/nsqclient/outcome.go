package nsqclient

import (
	"pestle/broker/nsq"
	"pestle/workload"
)

// Outcome classifies an NSQ error frame, such as "E_PUB_FAILED READ_ONLY_DEGRADED …". It
// returns EvFail if the code proves that the broker did not start the command. It returns
// EvUnknown for a failure while storing and for an unrecognized code, because the message
// may have been stored.
func Outcome(frame string) workload.EventKind {
	if info := nsq.ParseFailure(frame).Info(); info.Unknown || info.Closes == nsq.ClosesNever { // the latter does not answer a publish
		return workload.EvUnknown
	}
	return workload.EvFail
}
