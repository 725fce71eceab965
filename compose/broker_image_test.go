package compose

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"pestle/compose/internal/stack"
)

func TestOnlyAProblemOfTheImagePointsToTheImage(t *testing.T) {
	t.Setenv("PESTLE_COMPOSE", os.DevNull)
	_, noCompose := stack.FindCommand(t.Context())
	for cause, want := range map[error]bool{
		errors.New("no such image"):                  true,
		fmt.Errorf("create the copy: %w", noCompose): false,
		fmt.Errorf("%w at a socket", ErrNoEngine):    false,
	} {
		if text := imageError(cause).Error(); strings.Contains(text, "Check target.image") != want {
			t.Errorf("%q: advice about the image is wanted: %t", text, want)
		}
	}
}
