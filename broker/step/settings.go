package step

// The requests for a replicated setting of Topic, or of Channel if it is set. Request.Setting
// names the setting. Each responds with the setting as JSON in Reply.Value.
const (
	// ReqGet reads the setting.
	ReqGet RequestKind = iota + 96
	// ReqSet replaces the setting with the JSON in Request.Value. It succeeds once every
	// partition of the topic has the new value.
	ReqSet
	// ReqUnset removes the setting.
	ReqUnset
)

// IsSetting reports whether the request reads or changes a setting.
func (k RequestKind) IsSetting() bool { return k >= ReqGet && k <= ReqUnset }
