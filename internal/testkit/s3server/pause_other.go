//go:build !unix

package s3server

import (
	"errors"
	"os"
)

func setPaused(*os.Process, bool) error { return errors.ErrUnsupported }
