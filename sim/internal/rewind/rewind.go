// Package rewind saves everything that is reachable from a pointer, and later writes it back to
// the same addresses. Unlike a deep copy, this keeps closures and method values valid, such as the
// tick function of a Raft node.
//
//	var image rewind.Image
//	image.Save(world)
//	world.Step()
//	image.Restore() // any number of times
//
// It does not see a variable that only a closure or an unsafe.Pointer refers to, or the spare
// capacity of a byte slice. It does not follow a field with the tag `rewind:"shallow"`, which is
// for caches and for data that is immutable or only appended to. No other goroutine may use the
// saved data.
package rewind

import (
	"reflect"
	"unsafe"
)

// Image is a saved state. The zero value is empty.
type Image struct {
	layouts layouts
	seen    map[region]struct{}

	plain   [][]byte // the memory without pointers
	content []byte   // its saved content, in the same order
	values  []savedValue
	maps    []savedMap
}

// region is a number of consecutive values of one type.
type region struct {
	at    unsafe.Pointer
	of    *layout
	count int
}

// savedValue is a value or a slice of values with pointers, which the garbage collector must see
// being written.
type savedValue struct {
	live, saved reflect.Value
	several     bool
}

type savedMap struct{ live, keys, values reflect.Value }

// Save replaces the image with the present state of all that the pointer root reaches.
func (m *Image) Save(root any) {
	if m.seen == nil {
		m.layouts, m.seen = layouts{}, map[region]struct{}{}
	}
	clear(m.seen)
	m.plain, m.content, m.values, m.maps = m.plain[:0], m.content[:0], m.values[:0], m.maps[:0]
	m.saveDynamic(reflect.ValueOf(root))
}

// Restore writes the saved state back.
func (m *Image) Restore() {
	rest := m.content
	for _, live := range m.plain {
		rest = rest[copy(live, rest):]
	}
	for _, v := range m.values {
		if v.several {
			reflect.Copy(v.live, v.saved)
		} else {
			v.live.Set(v.saved)
		}
	}
	for _, s := range m.maps {
		s.live.Clear()
		for i := 0; s.keys.IsValid() && i < s.keys.Len(); i++ {
			s.live.SetMapIndex(s.keys.Index(i), s.values.Index(i))
		}
	}
}

// visit reports whether a region is not empty and is met for the first time.
func (m *Image) visit(r region) bool {
	if r.at == nil || r.count == 0 || r.of.size == 0 {
		return false
	}
	before := len(m.seen)
	m.seen[r] = struct{}{}
	return len(m.seen) > before
}

func (m *Image) saveRegion(r region) {
	switch {
	case !m.visit(r):
		return
	case r.of.plain:
		live := unsafe.Slice((*byte)(r.at), r.count*r.of.size)
		m.plain, m.content = append(m.plain, live), append(m.content, live...)
	case r.count == 1:
		v := savedValue{live: reflect.NewAt(r.of.typ, r.at).Elem(), saved: reflect.New(r.of.typ).Elem()}
		v.saved.Set(v.live)
		m.values = append(m.values, v)
	default:
		v := savedValue{live: reflect.SliceAt(r.of.typ, r.at, r.count), saved: r.of.makeSlice(r.count), several: true}
		reflect.Copy(v.saved, v.live)
		m.values = append(m.values, v)
	}
	m.follow(r)
}

// follow saves what the values in a region refer to.
func (m *Image) follow(r region) {
	for _, ref := range r.of.references {
		for i := range r.count {
			at := unsafe.Add(r.at, i*r.of.size+ref.offset)
			first := *(*unsafe.Pointer)(at) // nil in a nil value of all four kinds
			if first == nil {
				continue
			}
			switch ref.kind {
			case reflect.Pointer:
				m.saveRegion(region{first, ref.to, 1})
			case reflect.Slice:
				header := *(*[]byte)(at)
				count := cap(header)
				if ref.to.size == 1 {
					count = len(header)
				}
				m.saveRegion(region{first, ref.to, count})
			case reflect.Map:
				if m.visit(region{first, ref.to, 1}) {
					m.saveMap(reflect.ValueOf(reflect.NewAt(ref.to.typ, at).Elem().Interface()))
				}
			default:
				m.saveDynamic(reflect.NewAt(ref.to.typ, at).Elem().Elem())
			}
		}
	}
}

// saveDynamic saves what the value in an interface refers to. The value itself is immutable.
func (m *Image) saveDynamic(v reflect.Value) {
	if l := m.layouts.of(v.Type()); len(l.references) > 0 {
		addressable := reflect.New(l.typ)
		addressable.Elem().Set(v)
		m.follow(region{addressable.UnsafePointer(), l, 1})
	}
}

func (m *Image) saveMap(live reflect.Value) {
	s := savedMap{live: live}
	if n := live.Len(); n > 0 {
		key, value := m.layouts.of(live.Type().Key()), m.layouts.of(live.Type().Elem())
		s.keys, s.values = key.makeSlice(n), value.makeSlice(n)
		for i, entry := 0, live.MapRange(); entry.Next(); i++ {
			s.keys.Index(i).SetIterKey(entry)
			s.values.Index(i).SetIterValue(entry)
		}
		m.follow(region{s.keys.UnsafePointer(), key, n})
		m.follow(region{s.values.UnsafePointer(), value, n})
	}
	m.maps = append(m.maps, s)
}
