// Package powerloss is the one model of what a power loss leaves of a disk's unsynced operations.
// The simulated disk and the disks of real processes both follow it. It stores no data and does no
// I/O: a Medium describes its operations, and is told which parts of them survive.
//
// A power loss picks one of four policies: keep a prefix of the operations; leave each page as it
// was before its writes or after one of them; do the same, but sector by sector for half of the
// pages; or do that and also put garbage where a lost write would have changed bytes. Under every
// policy:
//
//   - A durable byte that no pending write changes is kept.
//   - A sector has its durable content or its content after one of the writes. The only
//     exception is garbage, and only in bytes that those writes changed.
//   - A file whose directory entry is lost disappears with all its bytes. A removed file
//     whose entry survives reappears with its durable bytes.
//   - A file's new size and the bytes past its old size are kept or lost independently. If
//     only the size is kept, those bytes are zeros.
//
// # Example
//
//	lot := powerloss.Draw(stream, len(disk.pending))
//	loss := lot.Apply(disk, stream) // the survivors are now durable
//	disk.pending = nil              // the disk forgets the rest itself
//	fmt.Println(loss.Torn, "writes were torn")
//
//det:ring0
package powerloss
