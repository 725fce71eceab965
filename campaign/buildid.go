package campaign

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"sync"
)

// buildID is the SHA-256 of the running binary, or "" if it cannot be read. A version or
// commit would not do: builds from a changed work tree share both.
var buildID = sync.OnceValue(func() string {
	path, err := os.Executable()
	if err != nil {
		return ""
	}
	binary, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer binary.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, binary); err != nil {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
})
