package sweep

import (
	"context"
	"fmt"
	"slices"

	"pestle/internal/filepoint"
	"pestle/systems"
)

// keyRotator is a system whose nodes may encrypt their files.
type keyRotator interface {
	// CanRotateKey reports whether the nodes encrypt, and their release can change the key.
	CanRotateKey(ctx context.Context) bool
	// RotateKey gives a stopped node a new key, with which its next start must convert its files.
	RotateKey(n systems.Node, at systems.Site) error
}

// omitsLife reports whether the life that begins with a step is a key rotation that does not apply.
// files.skip can leave it out of a run without a fault too, because a broker may fail it even then.
func (t *trial) omitsLife(ctx context.Context, first filepoint.Step) bool {
	if first.Verb != filepoint.Rotate {
		return false
	}
	rotator, ok := t.broker.system.(keyRotator)
	isSkipped := t.aim.wanted.Fault == "" && slices.ContainsFunc(t.Plan.Files.Skip, first.IsCoveredBy)
	return !ok || isSkipped || !rotator.CanRotateKey(ctx)
}

// rotateKey prepares the step Rotate, which omitsLife must have allowed.
func (t *trial) rotateKey() error {
	site := systems.Site{Dir: t.Dir, Nodes: []systems.Node{t.broker.node}}
	if err := t.broker.system.(keyRotator).RotateKey(t.broker.node, site); err != nil {
		return fmt.Errorf("give %s a new key: %w", t.broker.node.Name, err)
	}
	return nil
}
