package delivery

import "slices"

// deferred is a message that waits for its due time, on the Raft group's clock. There can
// be millions, so it takes only 16 bytes and has no pointers.
type deferred struct {
	at     int64
	packed uint64 // message offset in the high 48 bits, delivery count in the low 16 bits
}

func newDeferred(at int64, offset uint64, attempts uint16) deferred {
	return deferred{at, offset<<16 | uint64(attempts)}
}

func (x deferred) offset() uint64   { return x.packed >> 16 } // offsets need only 44 bits; see state.MaxOffset
func (x deferred) attempts() uint16 { return uint16(x.packed) }

func (x deferred) before(y deferred) bool { return x.at < y.at || x.at == y.at && x.packed < y.packed }

// deferredHeap is a binary min-heap of deferred messages, ordered by due time.
type deferredHeap []deferred

func (h *deferredHeap) push(x deferred) {
	list := *h
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list)) // append grows a long slice in small steps, and copies it each time
	}
	list = append(list, x)
	*h = list
	i := len(list) - 1
	for i > 0 && x.before(list[(i-1)/2]) {
		list[i], i = list[(i-1)/2], (i-1)/2
	}
	list[i] = x
}

func (h *deferredHeap) pop() deferred {
	list := *h
	first, x := list[0], list[len(list)-1]
	list = list[:len(list)-1]
	*h = list
	i := 0
	for child := 1; child < len(list); child = 2*i + 1 {
		if child+1 < len(list) && list[child+1].before(list[child]) {
			child++
		}
		if !list[child].before(x) {
			break
		}
		list[i], i = list[child], child
	}
	if len(list) > 0 {
		list[i] = x
	}
	return first
}

// remove removes the message with the given offset, if the heap has it. The search is
// linear.
func (h *deferredHeap) remove(offset uint64) {
	list := *h
	i := slices.IndexFunc(list, func(x deferred) bool { return x.offset() == offset })
	if i < 0 {
		return
	}
	for ; i > 0; i = (i - 1) / 2 { // shift its ancestors down, so that the top becomes a duplicate
		list[i] = list[(i-1)/2]
	}
	h.pop()
}
