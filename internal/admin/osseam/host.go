// Package osseam implements package seam with the operating system's files, sockets and clock.
package osseam

import (
	"context"
	crand "crypto/rand"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/scheduler/wall"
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
		return seam.AsPermanent(h.ctx.Err())
	case <-time.After(d):
		return nil
	}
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

// RunCore implements seam.Host.
func (*Host) RunCore(dirs []seam.Dir, f func(e *env.Env, done func(error))) error {
	var seed [32]byte
	crand.Read(seed[:]) // never fails
	loop := wall.New(clock.New(), wall.Options{})
	e := &env.Env{Loop: loop, Event: event.Discard}
	e.Rand = func(string) *rand.Rand { return rand.New(rand.NewChaCha8(seed)) }
	for _, dir := range dirs {
		d, err := osdisk.New(dir.Path(), loop)
		if err != nil {
			return err
		}
		defer d.Close() // f has synced what it wrote
		e.Disks = append(e.Disks, d)
	}
	e.Disk = e.Disks[0]
	var running sync.WaitGroup
	running.Go(func() { loop.Run(context.Background()) })
	defer running.Wait()
	defer loop.Stop()
	ended := make(chan error, 1)
	loop.Post(func() { f(e, func(err error) { ended <- err }) })
	return <-ended
}
