package step

import "pestle/broker/nsq"

// Rights says what a client may do. Its answers never change, and its methods do no I/O.
type Rights interface {
	MayPublish(topic string) bool
	MaySubscribe(topic, channel string) bool
}

// AdminRights is an optional extension of Rights. A client without it administers nothing.
type AdminRights interface {
	MayAdminister(topic string) bool
}

// Access is the driver's latest finding about the client on a connection. A connection for
// which the driver reports none may do everything.
type Access struct {
	// Rights is nil if the client's credentials are not valid, which ends the connection.
	Rights Rights
	// Code and Text are the error for invalid credentials. If Rights is set too, the
	// credentials could not be checked again: a subscription continues, but the next SUB or
	// publish gets this error.
	Code nsq.Code
	Text string

	AskForAuth  bool // The response to IDENTIFY says that AUTH is required.
	AnswersAuth bool // This is the answer to an FxAuthenticate.

	Identified  bool // The client is not anonymous.
	Identity    string
	IdentityURL string
	Permissions int // Number of the client's grants.
}

// The requests for the cluster's access rules. Each responds with Reply.Access.
const (
	// ReqAccess reads the rules, and lists the nodes that may lack them. A node that reaches a majority catches up first.
	ReqAccess RequestKind = iota + 192
	// ReqChangeAccess first commits the state.AccessChange that is encoded in Request.Value.
	ReqChangeAccess
)

// CodeRuleNotFound is the error code of a request to remove an access rule that does not exist.
const CodeRuleNotFound = "RULE_NOT_FOUND"

// AccessStatus lists the other nodes that may not enforce the cluster's access rules.
type AccessStatus struct {
	Unconfirmed []uint64 // They have not said that they have the rules.
	Unprotected []uint64 // They have no access control.
}
