package trials

// refuse is the tracer's name for the fault that keeps the instances from a peer.
const refuse = "refuse"

// cut is like strike, for a fault that leaves a peer alive. It resets the instances' connections to
// the peer, and refuses new ones while meanwhile runs.
func (r *Runner) cut(t *trial, peer string, meanwhile task) task {
	took := func() bool { return r.calls.answered && r.calls.impossible == "" }
	return inOrder(r.impair(t, Command{Kind: FailPeer, Fault: refuse, Name: peer}), do(r.release), decide(func() task {
		if !took() {
			return nil
		}
		r.struck(t)
		return meanwhile
	}), r.mend())
}
