package core

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/policy"
	"pestle/broker/state"
	"pestle/broker/step"
)

// passStep records the fault trigger point of an applied entry that is a step of an operation.
func passStep(o *consensus.Outcome, fx *step.Effects) {
	switch o.Kind {
	case state.KindDeadLetter:
		fx.Point(step.PointDeadLetterStored)
	case state.KindRedrive:
		fx.Point(step.PointRedriveMoved)
	case state.KindGrow:
		fx.Point(step.PointGrowthStored)
	case state.KindSeek:
		fx.Point(step.PointSeekApplied)
	case state.KindChannelCreate:
		fx.Point(step.PointChannelCreated)
	case state.KindDelete:
		fx.Point(step.PointDeletionStored)
	case state.KindChannelClose:
		fx.Point(step.PointChannelClosed)
	case state.KindChannelLeave:
		if o.Topic != "" { // otherwise the entry is a barrier
			fx.Point(step.PointEphemeralLeft)
		}
	case state.KindTrim:
		fx.Point(step.PointHistoryTrimmed)
	case state.KindRemoval:
		fx.Point(step.PointMessageRemoved)
	case state.KindSetting:
		switch name := state.SettingOf(o.Payload).Name; {
		case name == state.SettingWidth:
			fx.Point(step.PointGrowthCopied)
		case o.Group != 0:
		case name == policy.RedriveName:
			fx.Point(step.PointRedriveStored)
		case name == state.SettingOwners:
			fx.Point(step.PointOwnersAssigned)
		default:
			fx.Point(step.PointSettingStored)
		}
	}
}
