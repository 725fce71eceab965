// Package loopdisk cuts the power of an ext4 file system on a loop device. It has Pestle's only call
// that shuts a file system down, and never makes that call unless the caller names the device's image.
//
//	image, err := os.Open("broker-1.img") // mounted at broker-1
//	...
//	dir, err := os.Open("broker-1")
//	...
//	err = loopdisk.ShutDown(dir, image)
//
// It needs Linux.
package loopdisk
