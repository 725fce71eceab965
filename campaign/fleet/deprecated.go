package fleet

import "os"

// Machine returns an identifier of this host that does not show its name.
//
// Deprecated: no result depends on the host.
func Machine() string {
	name, _ := os.Hostname() // hosts without a name count as one
	return hashOf([]byte(name))[:8]
}
