// Package durability has the cases that every implementation of a power loss must pass. Only tests
// import it. A case is a short program of system calls. It says which bytes must survive a power loss
// after its last call, and which may be lost. An implementation must keep the first for every seed, and
// lose the second for some seed, unless limits.go declares that it cannot.
//
//	func TestMain(m *testing.M) {
//		durability.PerformIfChild()
//		os.Exit(m.Run())
//	}
//
//	func TestDurability(t *testing.T) {
//		durability.Check(t, durability.RealDisk, 2, func(t *testing.T, c durability.Case, seed uint64) durability.Files {
//			// Make durability.Initial durable in dir, and run each of c.Commands(dir). Then cut the power.
//			return durability.Read(t, dir)
//		})
//	}
//
// A disk that is not a file system interprets Case.Steps itself.
package durability
