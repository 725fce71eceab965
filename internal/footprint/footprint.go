// Package footprint measures the memory that a data structure holds by walking everything
// reachable from it. It counts the stored data and not allocator overhead, so equal
// structures have equal footprints in every run and on every machine.
//
//	bytes, entries := footprint.Of(core, "pestle/broker", "go.etcd.io/raft")
//
// Pointers to types from packages that are not listed are not followed. That excludes
// libraries' internal data, such as type tables.
package footprint

import (
	"reflect"
	"strings"
)

// Of returns the number of bytes reachable from root, and the total number of entries in
// maps of unnamed types. It follows pointers only to types without a package or under one
// of the given package paths.
func Of(root any, packages ...string) (bytes int64, entries int) {
	w := walk{packages: packages, known: map[reflect.Type]kind{}, seen: map[place]bool{}}
	w.visit(reflect.ValueOf(root))
	return w.bytes, w.entries
}

type walk struct {
	packages []string
	known    map[reflect.Type]kind
	seen     map[place]bool
	bytes    int64
	entries  int
}

// place identifies the memory that a pointer, slice or map refers to, so that it is counted
// once. A pointer into a larger value is still counted separately, which keeps the total
// independent of the traversal order.
type place struct {
	at   uintptr
	len  int
	what reflect.Type
}

// kind caches two facts about a type: whether it is from an unlisted package (foreign) and
// whether it is free of pointers (flat).
type kind struct{ foreign, flat bool }

func (w *walk) kind(t reflect.Type) kind {
	k, known := w.known[t]
	if !known {
		w.known[t] = kind{} // placeholder; a recursive type can only refer to itself through a pointer
		k = kind{foreign: w.foreign(t), flat: w.flat(t)}
		w.known[t] = k
	}
	return k
}

func (w *walk) foreign(t reflect.Type) bool {
	for _, p := range w.packages {
		if strings.HasPrefix(t.PkgPath(), p) {
			return false
		}
	}
	return t.PkgPath() != ""
}

// flat reports whether values of type t contain no pointers.
func (w *walk) flat(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface, reflect.String:
		return false
	case reflect.Array:
		return w.kind(t.Elem()).flat
	case reflect.Struct:
		for i := range t.NumField() {
			if !w.kind(t.Field(i).Type).flat {
				return false
			}
		}
	}
	return true
}

// firstVisit marks p as visited and reports whether it was new.
func (w *walk) firstVisit(p place) bool {
	if w.seen[p] {
		return false
	}
	w.seen[p] = true
	return true
}

// visit adds the memory that v points to.
func (w *walk) visit(v reflect.Value) {
	t := v.Type()
	if w.kind(t).flat {
		return
	}
	switch t.Kind() {
	case reflect.Pointer:
		if !v.IsNil() && !w.kind(t.Elem()).foreign && w.firstVisit(place{v.Pointer(), 1, t}) {
			w.bytes += int64(t.Elem().Size())
			w.visit(v.Elem())
		}
	case reflect.Slice:
		if v.Len() > 0 && w.firstVisit(place{v.Pointer(), v.Len(), t}) {
			w.bytes += int64(v.Len()) * int64(t.Elem().Size())
			w.items(v)
		}
	case reflect.Array:
		w.items(v)
	case reflect.String:
		w.bytes += int64(v.Len())
	case reflect.Interface:
		if !v.IsNil() {
			w.visit(v.Elem())
		}
	case reflect.Struct:
		for i := range t.NumField() {
			w.visit(v.Field(i))
		}
	case reflect.Map:
		if v.IsNil() || !w.firstVisit(place{v.Pointer(), 1, t}) {
			return
		}
		if t.Name() == "" {
			w.entries += v.Len()
		}
		w.bytes += int64(v.Len()) * int64(t.Key().Size()+t.Elem().Size())
		for each := v.MapRange(); each.Next(); {
			w.visit(each.Key())
			w.visit(each.Value())
		}
	}
}

func (w *walk) items(v reflect.Value) {
	if w.kind(v.Type().Elem()).flat {
		return
	}
	for i := range v.Len() {
		w.visit(v.Index(i))
	}
}
