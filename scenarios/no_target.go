//det:ring0

package scenarios

import "errors"

// This file handles "target: none".

func (p Plan) validateAbsentTarget() error {
	if p.Target.Project != (p.Target.Absent() && p.Compose != nil) {
		return errors.New("target: project must be set exactly if the plan has a Compose project and no broker")
	}
	if !p.Target.Absent() {
		return nil
	}
	if p.Target.Nodes != 0 || len(p.Target.Running) > 0 || p.Target.Image != "" {
		return errors.New("target: the kind none cannot have brokers")
	}
	return nil
}
