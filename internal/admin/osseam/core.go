package osseam

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/scheduler/wall"
)

// core implements seam.Core.
type core struct {
	env     *env.Env
	loop    *wall.Loop
	disks   []*osdisk.Disk
	running sync.WaitGroup
}

// StartCore implements seam.Host.
func (*Host) StartCore(dirs []seam.Dir) (seam.Core, error) {
	var seed [32]byte
	crand.Read(seed[:]) // never fails
	c := &core{loop: wall.New(clock.New(), wall.Options{})}
	c.env = &env.Env{Loop: c.loop, Event: event.Discard}
	c.env.Rand = func(string) *rand.Rand { return rand.New(rand.NewChaCha8(seed)) }
	c.running.Go(func() { c.loop.Run(context.Background()) })
	files := osdisk.NewDescriptors(logDescriptors(), nil)
	for _, dir := range dirs {
		d, err := osdisk.NewShared(dir.Path(), c.loop, files)
		if errors.Is(err, osdisk.ErrInUse) {
			err = fmt.Errorf("log directory %s is %w", dir.Path(), seam.ErrInUse)
		}
		if err != nil {
			c.Close()
			return nil, err
		}
		c.disks, c.env.Disks = append(c.disks, d), append(c.env.Disks, d)
	}
	c.env.Disk = c.env.Disks[0]
	return c, nil
}

// logDescriptors is how many files the logs may keep open: half of the process's limit.
func logDescriptors() int { return int(max(min(platform.OpenFileLimit(), 1<<20)/2, 1)) }

// Run implements seam.Core.
func (c *core) Run(f func(e *env.Env, done func(error))) error {
	ended := make(chan error, 1)
	c.loop.Post(func() { f(c.env, func(err error) { ended <- err }) })
	return <-ended
}

// Close implements seam.Core. The caller has synced what it needs.
func (c *core) Close() {
	c.loop.Stop()
	c.running.Wait()
	for _, d := range c.disks {
		d.Close()
	}
}
