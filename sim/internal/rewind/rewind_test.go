package rewind

import (
	"reflect"
	"runtime"
	"testing"
)

type cell struct {
	n    int
	next *cell
}

func (c *cell) read() int { return c.n }

type graph struct {
	ring   *cell
	cells  []cell
	pair   [2]*cell
	bytes  []byte
	byName map[string]*cell
	empty  map[int]int
	boxed  any
}

func newGraph() *graph {
	ring := &cell{n: 1}
	ring.next = &cell{2, ring}
	return &graph{
		ring: ring, cells: append(make([]cell, 0, 4), cell{3, &cell{n: 4}}), pair: [2]*cell{nil, {n: 5}}, bytes: []byte("abc"),
		byName: map[string]*cell{"a": {n: 6}}, empty: map[int]int{}, boxed: cell{7, &cell{n: 8}},
	}
}

func TestRestoreUndoesEveryKindOfChange(t *testing.T) {
	g := newGraph()
	bound := g.ring.read
	var image Image
	image.Save(g)
	for range 2 {
		g.ring.n, g.ring.next.n, g.cells[0].next.n, g.pair[1].n, g.byName["a"].n, g.boxed.(cell).next.n = 0, 0, 0, 0, 0, 0
		g.bytes[1], g.byName["b"], g.empty[1], g.cells = 'x', nil, 1, append(g.cells, cell{n: 9})
		delete(g.byName, "a")
		*g = graph{}
		runtime.GC()
		if image.Restore(); !reflect.DeepEqual(g, newGraph()) {
			t.Fatalf("restored %+v, want %+v", g, newGraph())
		}
		if spare := g.cells[:2][1].n; bound() != 1 || spare != 0 {
			t.Fatalf("a method value reads %d and a slice's spare capacity holds %d, want 1 and 0", bound(), spare)
		}
	}
}

func TestShallowFieldIsRestoredButNotFollowed(t *testing.T) {
	c := &cell{n: 1}
	root := &struct {
		cache *cell `rewind:"shallow"`
	}{c}
	var image Image
	image.Save(root)
	c.n, root.cache = 2, nil
	if image.Restore(); root.cache != c || c.n != 2 {
		t.Errorf("the field holds %+v, want the same cell with its new value", root.cache)
	}
}
