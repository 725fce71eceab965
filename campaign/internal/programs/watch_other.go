//go:build !linux

package programs

import (
	"errors"
	"time"
)

func watchOpens([]string, func(string)) (func() bool, error) { return nil, errors.ErrUnsupported }

func changeTime(string) (time.Time, error) { return time.Time{}, errors.ErrUnsupported }
