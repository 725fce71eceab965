// Package disk provides disks that can lose power. Each is an ext4 image on a loop device, which a
// volume of the engine names. The functions run in a container with CAP_SYS_ADMIN, which holds the
// devices until it is removed.
package disk

//go:generate ./make-empty

// Dir is where the container keeps the images. It must be a volume.
const Dir = "/disks"
