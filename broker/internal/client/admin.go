package client

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// admin serves the administrative requests: for topics, channels, settings, stored messages,
// backups and the cluster's members. It also proposes the entries that complete them in the data
// groups.
type admin struct {
	node
	ops *operations

	early          []*step.Request // HTTP requests that arrived before recovery finished
	backups        []*runningBackup
	awaitingCopies map[settingKey][]*settingRequest // requests whose setting has not reached every partition yet
	buried         map[uint32]state.Tombstone       // the tombstone that was last proposed to each group
}
