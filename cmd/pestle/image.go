package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"pestle/compose"
	"pestle/scenarios"
)

// onImageRelease returns the scenario for the release that its target.image holds. It pulls an image
// that the engine lacks.
func onImageRelease(cmd *cobra.Command, s scenarios.Scenario) (scenarios.Scenario, error) {
	progress := func(line string) { fmt.Fprintln(cmd.ErrOrStderr(), line) }
	release, _ := compose.ImageRelease(cmd.Context(), s.Target, progress) // the run meets the same error, and records it
	return s.OnRelease(release)
}

// onPresentImage is like onImageRelease, but pulls nothing. It returns a note if it cannot ask the image.
func onPresentImage(ctx context.Context, s scenarios.Scenario) (adapted scenarios.Scenario, notes []string, err error) {
	release, unasked := compose.ImageRelease(ctx, s.Target, nil)
	if ctx.Err() != nil {
		return s, nil, harness(errors.New("interrupted while the image was asked for its release"))
	}
	if unasked != nil {
		notes = []string{"the Docker engine or " + s.Target.Image + " is not here, so its release is unknown, and a run may draw other settings"}
	}
	adapted, err = s.OnRelease(release)
	return adapted, notes, err
}
