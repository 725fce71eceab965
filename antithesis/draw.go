package antithesis

import (
	"crypto/rand"
	"math/big"
	"time"
)

// Every random decision of a command reads the operating system's randomness at the moment
// it is made, never in advance or from a PRNG. Antithesis steers and replays the operating
// system's randomness. Only payloads are derived from the producer's name, so that a restarted
// producer can verify them.

// below returns a random number from 0 to n-1.
func below(n int64) int64 {
	drawn, err := rand.Int(rand.Reader, big.NewInt(n))
	if err != nil {
		panic("antithesis: cannot read random bytes: " + err.Error()) // unreachable: crypto/rand crashes the program instead of failing
	}
	return drawn.Int64()
}

// oneOf returns one of its arguments at random.
func oneOf[T any](menu ...T) T { return menu[below(int64(len(menu)))] }

// between returns a random duration from least to most, in whole milliseconds.
func between(least, most time.Duration) time.Duration {
	return least + time.Duration(below(int64((most-least)/time.Millisecond)+1))*time.Millisecond
}
