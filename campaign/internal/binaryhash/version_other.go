//go:build !linux

package binaryhash

import "os"

// versionOf returns "", because a running program's file may change on other systems.
func versionOf(os.FileInfo) string { return "" }
