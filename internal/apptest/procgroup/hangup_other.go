//go:build !unix

package procgroup

import "context"

// UntilHangUp returns a context that ends with its parent: these systems have no SIGHUP.
func UntilHangUp(parent context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(parent)
}
