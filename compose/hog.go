package compose

import "pestle/compose/internal/hog"

// ExhaustMemory allocates memory in a container until its main process is killed. It allocates at most 1 GiB, so
// it does no harm if it is started by mistake without a memory limit.
func ExhaustMemory() error {
	const mainProcess, mostBytes = 1, 1 << 30
	return hog.Starve(mainProcess, mostBytes)
}
