package faults

import "pestle/internal/filepoint"

// MessageFiles stands for the files that hold the workload's messages, which a run finds by their
// content. It is a value of Fault.Files for DiskFull, DiskWriteShort, DiskReadError and FsyncError. It is
// also a pattern of a file point, as in "write {messages}".
const MessageFiles = filepoint.MessageFiles

// aimedFiles describes the parameter "files" of a fault that fails reads, writes or syncs.
func aimedFiles() Param {
	return Param{Name: "files", Unit: NoNumber, Is: "with " + MessageFiles + ", only the calls on files that hold messages fail; the default is every file", Optional: true}
}
