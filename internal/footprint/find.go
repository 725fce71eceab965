package footprint

import (
	"reflect"
	"slices"
)

// Search looks for values of certain types in a data structure.
type Search struct {
	Packages []string                 // as for Of
	Wanted   func(reflect.Value) bool // called for each map and each pointer that is not nil
	Skip     []string                 // fields that are not searched, in the form "Type.field"
}

// Find returns the path from root to a wanted value, such as "Core.clients.Conns", or "" if
// there is none. The path does not depend on the order of maps, because it ends at the first
// map.
func (s Search) Find(root any) string {
	f := finder{Search: s, walk: walk{packages: s.Packages, known: map[reflect.Type]kind{}, seen: map[place]bool{}}}
	v := reflect.ValueOf(root)
	if path, found := f.find(v); found {
		return reflect.Indirect(v).Type().Name() + path
	}
	return ""
}

type finder struct {
	Search
	walk
}

func (f *finder) find(v reflect.Value) (path string, found bool) {
	t := v.Type()
	if f.kind(t).flat {
		return "", false
	}
	switch t.Kind() {
	case reflect.Pointer:
		if v.IsNil() || f.kind(t.Elem()).foreign || !f.firstVisit(place{v.Pointer(), 1, t}) {
			return "", false
		}
		if f.Wanted(v) {
			return "", true
		}
		return f.find(v.Elem())
	case reflect.Interface:
		if !v.IsNil() {
			return f.find(v.Elem())
		}
	case reflect.Slice, reflect.Array:
		for i := 0; !f.kind(t.Elem()).flat && i < v.Len(); i++ {
			if path, found = f.find(v.Index(i)); found {
				return "[]" + path, true
			}
		}
	case reflect.Struct:
		for i := range t.NumField() {
			name := t.Field(i).Name
			if slices.Contains(f.Skip, t.Name()+"."+name) {
				continue
			}
			if path, found = f.find(v.Field(i)); found {
				return "." + name + path, true
			}
		}
	case reflect.Map:
		found = f.Wanted(v)
		for each := v.MapRange(); !found && each.Next(); {
			_, found = f.find(each.Value())
		}
	}
	return "", found
}

// Remains returns the path to something in a broker's state that belongs to a client, a
// topic or a message, or "" if there is no such thing. It finds them by type, so it also
// covers fields that no recount mentions.
func Remains(core any) string {
	return Search{
		Packages: []string{"pestle/broker/"},
		Wanted: func(v reflect.Value) bool {
			if v.Kind() == reflect.Map { // plain uint64 keys are node IDs, whose entries stay
				return v.Len() > 0 && v.Type().Key() != reflect.TypeFor[uint64]()
			}
			return slices.Contains([]string{
				"client.Conn", "client.operation", "nsq.Session", "delivery.Channel", "delivery.Consumer", "delivery.item",
				"state.Topic", "state.Partition", "state.Channel", "proposal.Proposal", "relay.Subscription", "step.Request",
			}, v.Type().Elem().String())
		},
		Skip: []string{
			"Metadata.Changed", // describes only the latest entry
			"admin.buried",     // has one entry for each group
			"Replica.Streams",  // has one entry for each start of a peer, until the term ends
			"compaction.lost",  // has one entry for each message that a disk has damaged
		},
	}.Find(core)
}
