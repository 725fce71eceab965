package pure

import (
	_ "context"       // want "ring 0 must not import context: deterministic (ring 0) code runs on one goroutine"
	_ "crypto/rand"   // want "ring 0 must not import crypto/rand: use a seeded generator (package history/random)"
	_ "hash/maphash"  // want "ring 0 must not import hash/maphash: the package is not in ring 0 and not on the allow list"
	_ "io/fs"         // want "ring 0 must not import io/fs: return a description of the operation"
	_ "log/slog"      // want "ring 0 must not import log/slog: return a description of the operation"
	_ "math/rand"     // want "ring 0 must not import math/rand: use a seeded generator (package history/random)"
	_ "math/rand/v2"  // want "ring 0 must not import math/rand/v2: use a seeded generator (package history/random)"
	_ "net/http"      // want "ring 0 must not import net/http: return a description of the operation"
	_ "os"            // want "ring 0 must not import os: return a description of the operation"
	_ "reflect"       // want "ring 0 must not import reflect: the package is not in ring 0"
	_ "runtime"       // want "ring 0 must not import runtime: the package is not in ring 0"
	_ "sync"          // want "ring 0 must not import sync: deterministic (ring 0) code runs on one goroutine"
	_ "sync/atomic"   // want "ring 0 must not import sync/atomic: deterministic (ring 0) code runs on one goroutine"
	_ "text/template" // want "ring 0 must not import text/template: the package is not in ring 0"
	_ "unique"        // want "ring 0 must not import unique: the package is not in ring 0"
	_ "weak"          // want "ring 0 must not import weak: the package is not in ring 0"

	_ "driver" // want "ring 0 must not import driver: the package is not in ring 0"
	"encoding/binary"
	"io"
	clock "time" // want "ring 0 must not import time: take the time as an argument"
	u "unsafe"   // want "ring 0 must not import unsafe: the package is not in ring 0"
)

const timeout = 5 * clock.Second

type address struct {
	at uintptr // want "uintptr in ring 0"
	p  u.Pointer
}

func hostOrder(b []byte) uint64 {
	return binary.NativeEndian.Uint64(b) // want "must not use encoding/binary.NativeEndian: use an explicit byte order"
}

func lockStep() {
	_, _ = io.Pipe() // want "must not use io.Pipe: it waits for another goroutine"
}
