//go:build !linux

package fileops

import "os"

func syncsEachWrite(*os.File) bool { return false }
