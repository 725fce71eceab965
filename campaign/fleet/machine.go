package fleet

import "os"

// Machine returns an identifier of this host that does not show its name. No result depends on it.
func Machine() string {
	name, _ := os.Hostname() // hosts without a name count as one
	return hashOf([]byte(name))[:8]
}
