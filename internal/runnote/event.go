package runnote

// event is satisfied by history.Event, with history.Kind as K. The top-level internal/ imports nothing
// else of Pestle, so this file describes that type by its fields. If they change, no caller compiles
// until line has the same change.
type event[K ~string] interface{ ~line[K] }

type line[K ~string] = struct {
	Seq      uint64 `json:"seq"`
	T        int64  `json:"t"`
	Src      string `json:"src"`
	Ev       K      `json:"ev"`
	ID       string `json:"id,omitempty"`
	Try      int    `json:"try,omitempty"`
	Topic    string `json:"topic,omitempty"`
	Channel  string `json:"channel,omitempty"`
	Consumer string `json:"consumer,omitempty"`
	Pos      string `json:"pos,omitempty"`
	Attempts int    `json:"attempts,omitempty"`
	Size     int    `json:"size,omitempty"`
	Sum      string `json:"sum,omitempty"`
	Defer    int64  `json:"defer,omitempty"`
	Batch    int    `json:"batch,omitempty"`
	Held     int    `json:"held,omitempty"`
	Late     int64  `json:"late,omitempty"`
	Missed   int    `json:"missed,omitempty"`
	What     string `json:"what,omitempty"`
	Target   string `json:"target,omitempty"`
	Peer     string `json:"peer,omitempty"`
	Edge     string `json:"edge,omitempty"`
	Ref      int    `json:"ref,omitempty"`
	Text     string `json:"text,omitempty"`
}
