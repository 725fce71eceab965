package step

// Ranked is an element of a Heap. Elements have a total order and store their own position,
// so that they can be removed from the middle of the heap.
type Ranked[T any] interface {
	Before(other T) bool
	Place() *int // Points to the element's index plus 1, or to 0 if it is in no heap.
}

// Heap is a binary min-heap. Before must be a total order, so that the order in which
// elements are popped depends only on the elements.
type Heap[T Ranked[T]] struct{ list []T }

// Len returns the number of elements.
func (h *Heap[T]) Len() int { return len(h.list) }

// Top returns the smallest element. The heap must not be empty.
func (h *Heap[T]) Top() T { return h.list[0] }

// Push adds x, which must not be in any heap.
func (h *Heap[T]) Push(x T) {
	if *x.Place() != 0 {
		panic("step: element is already in a heap")
	}
	h.list = append(h.list, x)
	*x.Place() = len(h.list)
	h.up(len(h.list) - 1)
}

// Pop removes and returns the smallest element. The heap must not be empty.
func (h *Heap[T]) Pop() T {
	x := h.list[0]
	h.Remove(x)
	return x
}

// Remove removes x from any position in the heap.
func (h *Heap[T]) Remove(x T) {
	i, last := *x.Place()-1, len(h.list)-1
	h.swap(i, last)
	var none T
	h.list[last] = none
	h.list = h.list[:last]
	*x.Place() = 0
	if i < last {
		h.down(i)
		h.up(i)
	}
}

func (h *Heap[T]) swap(i, j int) {
	h.list[i], h.list[j] = h.list[j], h.list[i]
	*h.list[i].Place(), *h.list[j].Place() = i+1, j+1
}

func (h *Heap[T]) up(i int) {
	for i > 0 {
		parent := (i - 1) / 2
		if !h.list[i].Before(h.list[parent]) {
			return
		}
		h.swap(i, parent)
		i = parent
	}
}

func (h *Heap[T]) down(i int) {
	for {
		child := 2*i + 1
		if child >= len(h.list) {
			return
		}
		if right := child + 1; right < len(h.list) && h.list[right].Before(h.list[child]) {
			child = right
		}
		if !h.list[child].Before(h.list[i]) {
			return
		}
		h.swap(i, child)
		i = child
	}
}
