package policy

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
)

const (
	// maxChosen is the number of dead letters that one redrive can name. Every partition of the
	// topic stores the list.
	maxChosen = 256
	// idSize is the size of one ID in a Chosen, in bytes.
	idSize = 8
)

// Chosen lists the dead letters that a redrive is limited to, by the numbers that their IDs
// encode, big-endian and in ascending order. It is a string so that a Redrive is comparable. The
// empty Chosen stands for all dead letters; any other needs feature level 3.
type Chosen string

// Len returns the number of IDs.
func (c Chosen) Len() int { return len(c) / idSize }

// At returns the ID with an index below Len.
func (c Chosen) At(i int) uint64 { return binary.BigEndian.Uint64([]byte(c[i*idSize : (i+1)*idSize])) }

// Next returns the lowest ID that is included and not below the given one, and whether there is one.
func (c Chosen) Next(id uint64) (next uint64, exists bool) {
	if c == "" {
		return id, true
	}
	if i := sort.Search(c.Len(), func(i int) bool { return c.At(i) >= id }); i < c.Len() {
		return c.At(i), true
	}
	return 0, false
}

// Includes reports whether the redrive takes the dead letter with an ID.
func (c Chosen) Includes(id uint64) bool {
	next, exists := c.Next(id)
	return exists && next == id
}

func (c Chosen) isValid() bool {
	for i := 1; i < c.Len(); i++ {
		if c.At(i-1) >= c.At(i) {
			return false
		}
	}
	return len(c)%idSize == 0 && c.Len() >= 1 && c.Len() <= maxChosen
}

// field returns the key "ids". An empty list is invalid, so that it cannot redrive everything.
func (c *Chosen) field() keyvalue.Field {
	return keyvalue.Field{Key: "ids", Want: fmt.Sprintf("a list of 1 to %d IDs of dead letters, as a peek with state=dead shows them", maxChosen), Set: func(value []byte) bool {
		var texts []string
		if json.Unmarshal(value, &texts) != nil {
			return false
		}
		var ids []uint64
		for _, text := range texts {
			var id nsq.MessageID
			copy(id[:], text)
			position, valid := id.Position()
			if !valid || len(text) != len(id) {
				return false
			}
			ids = append(ids, position)
		}
		slices.Sort(ids)
		var packed []byte
		for _, id := range slices.Compact(ids) {
			packed = binary.BigEndian.AppendUint64(packed, id)
		}
		*c = Chosen(packed)
		return c.isValid()
	}}
}

// namesIDs reports whether a JSON object has the key "ids", even with the value null.
func namesIDs(body []byte) bool {
	var object struct{ IDs json.RawMessage }
	return json.Unmarshal(body, &object) == nil && object.IDs != nil
}
