// Package hog makes another process run out of memory. The Docker world runs it as a second
// process in the victim's container.
//
// It marks the victim as the OOM killer's first choice, then allocates memory until none is
// left. It allocates pages of an anonymous in-memory file, which count against the
// container's limit.
//
//	err := hog.Starve(1, 1<<30) // does not return if the container's limit is lower
package hog
