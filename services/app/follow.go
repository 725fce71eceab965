package app

import (
	"pestle/internal/appnote"
	"pestle/internal/secret"
	"pestle/services/internal/steps"
	"pestle/workload"
)

// Follower watches the instances of a project outside a run, for pestle init --example.
type Follower struct {
	*steps.Watcher
	runtime Runtime
}

// Follow begins to listen to the tracers of a project's instances. The caller must call Close.
func Follow(dir string, project Project, secrets *secret.Hider) (*Follower, error) {
	f := &Follower{runtime: containers{Hider: secrets, project: project}}
	var err error
	f.Watcher, err = steps.Listen(steps.Config{
		Dir: dir, FindIDs: idsOfAnyForm,
		NameOf: func(address string) string {
			_, name := f.runtime.PeerAt(address)
			return name
		},
		Handled: func(string, string) {}, Untraced: func(string, string) {}, Note: func(appnote.Note) {},
	})
	return f, err
}

func idsOfAnyForm(data []byte) (ids []string) {
	const mostInputs = 9 // so that a byte after an id is never taken for its second digit
	for _, form := range []string{workload.IDText, workload.IDUUID, workload.IDInteger} {
		ids = append(ids, sentIDs(workload.Input{IDForm: form}, data, mostInputs-1)...)
	}
	return ids
}

// Steps returns the steps that most samples have.
func (f *Follower) Steps() (list []appnote.Step) {
	for i, s := range f.Learn() {
		list = append(list, stepNote(i+1, s, f.runtime))
	}
	return list
}
