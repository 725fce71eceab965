package server

import "pestle/broker/server/datadir"

// FS is a broker's data directory.
//
// Deprecated: Use [datadir.FS].
type FS = datadir.FS

// File is one open file of an FS.
//
// Deprecated: Use [datadir.File].
type File = datadir.File

// ErrLocked means that another process uses the data directory.
//
// Deprecated: Use [datadir.ErrLocked], which is the same error.
var ErrLocked = datadir.ErrLocked

// OpenDir returns the FS of a directory that exists.
//
// Deprecated: Use [datadir.OpenDir].
func OpenDir(path string) (FS, error) { return datadir.OpenDir(path) }
