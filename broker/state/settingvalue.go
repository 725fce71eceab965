package state

import (
	"errors"
	"fmt"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/internal/policy"
)

// A setting enters the state only through decodeSetting, from an entry or from a checkpoint,
// and that function checks its value. A leader therefore refuses to propose an unreadable value,
// and a log, snapshot or backup that has one does not load. Code that takes a value from
// Settings can rely on decoding it.

// ErrUnreadableSetting is wrapped by the error for a setting whose name or value this release
// cannot read.
var ErrUnreadableSetting = errors.New("a stored setting cannot be read")

// OwnerSize is the size of a partition's record in the value of SettingOwners: the owner's node
// and connection, 8 bytes each. The fixed size lets a leader read only its own record.
const OwnerSize = 16

// level returns the feature level that is needed to read the setting.
func (e Setting) level() Level {
	if e.Name == settingStart || e.Name == settingFormerShare {
		return Level4
	}
	if e.Name == policy.Name && keyvalue.IsTagged(e.Value) || e.Name == SettingWidth || e.Name == DeduplicationSetting {
		return Level3
	}
	if e.Name == policy.RedriveName {
		if r, _ := policy.DecodeRedrive(e.Value); r.IDs != "" { // check reports an unreadable value
			return Level3
		}
	}
	return Level2
}

// IsCopied reports whether the partitions get a copy of a setting of the metadata.
func (e Setting) IsCopied() bool { return e.Name != SettingOwners && e.Name != settingStart }

// check returns an error unless the setting is readable, and may occur in an entry or checkpoint
// of the given feature level.
func (e Setting) check(level Level) error {
	err := e.checkValue()
	switch {
	case errors.Is(err, keyvalue.ErrUnknownTag):
		err = fmt.Errorf("%w: %w", err, ErrNewer)
	case err == nil && e.level() > level:
		err = fmt.Errorf("its value needs feature level %d, but is stored as level %d", e.level(), level)
	case err == nil:
		return nil
	}
	return fmt.Errorf("%w: %q of partition %d, channel %d: %w", ErrUnreadableSetting, e.Name, e.Partition, e.Channel, err)
}

// checkValue decodes the value according to the setting's name. An empty value is valid for
// every setting, and removes it.
func (e Setting) checkValue() (err error) {
	switch e.Name {
	case policy.Name:
		_, err = policy.Decode(e.Value)
	case policy.RedriveName:
		_, err = policy.DecodeRedrive(e.Value)
	case policy.ProgressName:
		_, err = policy.DecodeProgress(e.Value)
	case RetentionSetting:
		_, err = decodeRetentionSetting(e.Value)
	case SettingPaused, SettingEmptied:
		_, err = decodeControlSetting(e)
	case DeduplicationSetting:
		_, err = decodeDeduplication(e.Value)
	case settingFormerShare:
		_, err = decodeFormerShare(e.Value)
	case SettingWidth:
		_, err = decodeWidthSetting(e.Value)
	case settingStart:
		_, err = decodeStarts(e.Value)
	case SettingOwners:
		if len(e.Value)%OwnerSize != 0 {
			err = fmt.Errorf("%d bytes are not a whole number of owners", len(e.Value))
		}
	default:
		err = fmt.Errorf("unknown name: %w", ErrNewer)
	}
	return err
}
