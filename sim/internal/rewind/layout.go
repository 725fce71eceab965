package rewind

import (
	"reflect"
	"strings"
)

// layout says where the values of a type refer to other memory.
type layout struct {
	typ, slice reflect.Type
	size       int
	plain      bool // the type has no pointers, not even in strings or functions
	references []reference
}

// reference is a pointer, slice, map or interface inside a value.
type reference struct {
	offset int
	kind   reflect.Kind
	to     *layout // of the element for a pointer or slice; otherwise of the reference itself
}

func (l *layout) makeSlice(n int) reflect.Value { return reflect.MakeSlice(l.slice, n, n) }

type layouts map[reflect.Type]*layout

func (known layouts) of(t reflect.Type) *layout {
	l := known[t]
	if l == nil {
		l = &layout{typ: t, slice: reflect.SliceOf(t), size: int(t.Size()), plain: true}
		known[t] = l
		known.scan(l, t, 0)
	}
	return l
}

// scan adds the part of l that has the type t and starts at offset.
func (known layouts) scan(l *layout, t reflect.Type, offset int) {
	switch kind := t.Kind(); kind {
	case reflect.Struct:
		for f := range t.Fields() {
			// A protobuf message points to the library's global type registry.
			if f.Tag.Get("rewind") == "shallow" || strings.HasPrefix(f.Type.PkgPath(), "google.golang.org/protobuf") {
				l.plain = false
			} else {
				known.scan(l, f.Type, offset+int(f.Offset))
			}
		}
	case reflect.Array:
		for i := range t.Len() {
			known.scan(l, t.Elem(), offset+i*int(t.Elem().Size()))
		}
	case reflect.Pointer, reflect.Slice:
		l.plain, l.references = false, append(l.references, reference{offset, kind, known.of(t.Elem())})
	case reflect.Map, reflect.Interface:
		l.plain, l.references = false, append(l.references, reference{offset, kind, known.of(t)})
	case reflect.String, reflect.Func, reflect.Chan, reflect.UnsafePointer:
		l.plain = false
	}
}
