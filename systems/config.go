package systems

import (
	"fmt"
	"os"
)

// WriteFiles writes the further files of target.config, by their paths.
func WriteFiles(files map[string]string) error {
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return fmt.Errorf("copy a file of target.config: %w", err)
		}
	}
	return nil
}
