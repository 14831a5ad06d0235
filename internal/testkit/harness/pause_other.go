//go:build !unix

package harness

import "errors"

// Pause needs Unix.
func (p *Process) Pause() error { return errors.ErrUnsupported }

// Resume needs Unix.
func (p *Process) Resume() error { return errors.ErrUnsupported }
