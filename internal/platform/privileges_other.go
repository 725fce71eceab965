//go:build !linux

package platform

// Privileged reports false, because only Linux has the namespaces that faults need.
func Privileged() bool { return false }
