//det:ring0

package target

// None is the kind of a target without brokers. The queue of the application under test is then one
// of its peers, which Pestle knows only by its connections.
const None = "none"

// Absent reports whether the run has no broker.
func (t Target) Absent() bool { return t.Kind == None }

func none() Kind {
	k := Kind{Name: None, About: "no broker", product: "the queue", Nodes: []int{0}, Cannot: Reasons{}}
	for _, c := range Capabilities() {
		k.Cannot[c.Name] = "with target: none, the run has no broker"
	}
	k.deriveLacks()
	return k
}
