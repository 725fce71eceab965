package step

// Poison overwrites a buffer that its owner has released, so that a test notices any later use.
func Poison(buffer []byte) {
	if len(buffer) == 0 {
		return
	}
	buffer[0] = 0xdb
	for done := 1; done < len(buffer); done *= 2 {
		copy(buffer[done:], buffer[:done])
	}
}
