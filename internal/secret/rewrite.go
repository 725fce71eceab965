package secret

import (
	"reflect"
	"slices"
	"strings"
)

// Place says where a string stands in the JSON form of a value.
type Place struct {
	Owner    string // the name of the nearest struct's type
	Field    string // the name of that struct's field
	Key      string // the string's key in a map, or ""
	InList   bool
	Previous string // the item before it in a list, or ""
}

// Rewrite returns a deep copy of v in which change has replaced each string of the JSON form, but
// for the keys. It visits the strings in a fixed order.
func Rewrite[T any](v T, change func(at Place, text string) string) T {
	rewriter(change).visit(reflect.ValueOf(&v).Elem(), Place{})
	return v
}

// HideIn returns a copy of v without the secrets that Hider.Own finds.
func HideIn[T any](h *Hider, v T) T {
	if h.IsEmpty() {
		return v
	}
	return Rewrite(v, func(_ Place, text string) string { return h.Own(text) })
}

type rewriter func(Place, string) string

// visit changes v, which is settable, without changing anything to which v refers.
func (r rewriter) visit(v reflect.Value, at Place) {
	switch kind := v.Kind(); {
	case kind == reflect.String:
		v.SetString(r(at, v.String()))
	case kind == reflect.Struct:
		r.visitFields(v)
	case v.IsZero():
	case kind == reflect.Pointer:
		v.Set(r.copyOf(v.Elem(), at).Addr())
	case kind == reflect.Interface:
		v.Set(r.copyOf(v.Elem(), at))
	case kind == reflect.Slice:
		r.visitItems(v, at)
	case kind == reflect.Map && v.Type().Key().Kind() == reflect.String:
		r.visitEntries(v, at)
	}
}

func (r rewriter) copyOf(v reflect.Value, at Place) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	r.visit(copied, at)
	return copied
}

func (r rewriter) visitFields(v reflect.Value) {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		isEmbeddedStruct := field.Anonymous && field.Type.Kind() == reflect.Struct
		if name != "-" && (field.IsExported() || isEmbeddedStruct) {
			r.visit(v.Field(i), Place{Owner: v.Type().Name(), Field: name})
		}
	}
}

func (r rewriter) visitItems(v reflect.Value, at Place) {
	items := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
	reflect.Copy(items, v)
	at.InList = true
	for i := range v.Len() {
		r.visit(items.Index(i), at)
		if item := v.Index(i); item.Kind() == reflect.String {
			at.Previous = item.String()
		}
	}
	v.Set(items)
}

func (r rewriter) visitEntries(v reflect.Value, at Place) {
	entries := reflect.MakeMapWithSize(v.Type(), v.Len())
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	for _, key := range keys {
		at.Key = key.String()
		entries.SetMapIndex(key, r.copyOf(v.MapIndex(key), at))
	}
	v.Set(entries)
}
