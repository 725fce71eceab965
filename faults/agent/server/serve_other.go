//go:build !linux

package server

import (
	"context"
	"errors"
	"io"
)

// Serve returns an error, because the agent runs only on Linux.
func Serve(context.Context, io.Reader, io.Writer, Options) error {
	return errors.New("the network agent runs only on Linux, where the harness starts it in a container")
}
