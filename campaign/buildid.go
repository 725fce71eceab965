package campaign

import (
	"os"
	"sync"

	"pestle/campaign/internal/binaryhash"
)

// buildID is the SHA-256 of the running binary, or "" if it cannot be read. A version or
// commit would not do: builds from a changed work tree share both.
var buildID = sync.OnceValue(func() string {
	path, err := os.Executable()
	if err != nil {
		return ""
	}
	sum, _ := binaryhash.Of(path) // "" after an error
	return sum
})
