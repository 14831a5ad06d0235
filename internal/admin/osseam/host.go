// Package osseam implements package seam with the operating system's files, sockets and clock.
package osseam

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Host implements seam.Host.
type Host struct{ ctx context.Context }

// NewHost returns a host whose work is interrupted when ctx ends.
func NewHost(ctx context.Context) *Host { return &Host{ctx} }

// Now implements seam.Host.
func (*Host) Now() time.Time { return time.Now() }

// Sleep implements seam.Host.
func (h *Host) Sleep(d time.Duration) error {
	select {
	case <-h.ctx.Done():
	case <-time.After(d):
	}
	if err := h.ctx.Err(); err != nil {
		return seam.AsPermanent(err)
	}
	return nil
}

// Parallel implements seam.Host.
func (*Host) Parallel(n, atOnce int, job func(i int)) {
	var taken atomic.Int64
	var workers sync.WaitGroup
	for range min(n, atOnce) {
		workers.Go(func() {
			for i := taken.Add(1); i <= int64(n); i = taken.Add(1) {
				job(int(i - 1))
			}
		})
	}
	workers.Wait()
}
