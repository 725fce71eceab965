package workload

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"pestle/internal/ondisk"
)

func TestAStoredMessageIsFoundOnADisk(t *testing.T) {
	dir := t.TempDir()
	body, _ := Message{ID: ID{Producer: 1, Counter: 1}}.Encode()
	if err := os.WriteFile(filepath.Join(dir, "log"), body, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := ondisk.Survey(dir, time.Time{}); got != ondisk.Messages {
		t.Errorf("got %d", got)
	}
}
