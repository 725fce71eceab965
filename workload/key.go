package workload

import "strconv"

// keyOf returns the key of a message among so many keys, or "" if there are none. The checker knows that two
// messages share a key if their counters are equal modulo that number.
func keyOf(id ID, keys int) string {
	if keys == 0 {
		return ""
	}
	return "key-" + strconv.FormatUint(id.Counter%uint64(keys), 10)
}
