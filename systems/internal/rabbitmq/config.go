package rabbitmq

import (
	"path"
	"strconv"
	"strings"

	"pestle/systems/target"
)

// This file has the parts of a node's configuration that the scenario or the owner chooses.

// guestDefinitions are the fields that create Pestle's user. A node that imports definitions has no
// default user.
const guestDefinitions = `"users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
 "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],`

// OwnersFiles returns the texts of target.config for a directory, as target.Config.Texts does.
func (s *System) OwnersFiles(dir string) (main string, others map[string]string) {
	main, others = s.Config.Texts(dir)
	file := path.Join(dir, target.DefinitionsName)
	if text, imports := others[file]; imports {
		others[file] = strings.Replace(text, "{", "{"+guestDefinitions, 1)
		if s.Size() > 1 { // a queue gets only the nodes that have joined when it is imported
			main += "cluster_formation.target_cluster_size_hint = " + strconv.Itoa(s.Size()) + "\n"
		}
	}
	return main, others
}

// PartitionConfig returns the line for the setting partition_handling, or "".
func (s *System) PartitionConfig() string {
	if mode := s.Settings["partition_handling"]; mode != "" {
		return "cluster_partition_handling = " + mode + "\n"
	}
	return ""
}
