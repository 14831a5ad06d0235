package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/benbjohnson/clock"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/tokens"
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk/osdisk"
	"github.com/lockstep/lockstep/network/tcpnet"
	"github.com/lockstep/lockstep/scheduler/wall"
)

// toolWorld is the seams for a command that runs a part of the core on a stopped node.
type toolWorld struct {
	env  env.Env
	loop *wall.Loop
	net  *tcpnet.Net
	disk *osdisk.Disk // nil before lock
	ran  chan struct{}
}

func newToolWorld() *toolWorld {
	w := &toolWorld{loop: wall.New(clock.New(), wall.Options{}), ran: make(chan struct{})}
	w.net = tcpnet.New(w.loop, tcpnet.Options{})
	w.env = env.Env{Loop: w.loop, Net: w.net, Event: event.Discard, Rand: daemon.RandomOf(daemon.RandomSeed())}
	go func() {
		w.loop.Run(context.Background())
		close(w.ran)
	}()
	return w
}

// useOAuth lets the command authenticate to controllers that require OAUTHBEARER.
func (w *toolWorld) useOAuth(cfg *config.Config) error {
	login := cfg.ControllerLogin()
	if login == nil || login.Mechanism != auth.OAuthBearer {
		return nil
	}
	source, err := tokens.NewSource(cfg.OAuthSettings(login.Tokens.Listener))
	if err != nil {
		return err
	}
	// Fetched before any connection, so that a slow provider does not make a controller look down.
	_, err = source.Token(context.Background())
	w.env.OwnTokens = toolTokens{source, err}
	return nil
}

// toolTokens implements env.TokenSource.
type toolTokens struct {
	source *tokens.Source
	failed error // of the first request; each connection reports it
}

func (t toolTokens) Token(auth.TokenRequest) (string, error) {
	if t.failed != nil {
		return "", t.failed
	}
	return t.source.Token(context.Background())
}

// lock opens a formatted log directory as env.Disk. No node can run in it until close.
func (w *toolWorld) lock(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, storage.MetaPropertiesFile)); err != nil {
		return fmt.Errorf("%w. Mount the volume; for a new disk, run lockstepd format --join "+
			"--cluster-id ID first", err)
	}
	d, err := osdisk.New(dir, w.loop)
	if errors.Is(err, osdisk.ErrInUse) {
		return fmt.Errorf("%w. Stop the node first", err)
	}
	if err == nil {
		w.disk, w.env.Disk = d, d
	}
	return err
}

// await runs f on the loop, and waits for its result.
func (w *toolWorld) await(f func(done func(error))) error {
	ended := make(chan error, 1)
	w.loop.Post(func() { f(func(err error) { ended <- err }) })
	return <-ended
}

func (w *toolWorld) close() {
	w.net.Close()
	w.loop.Stop()
	<-w.ran
	if w.disk != nil {
		w.disk.Close() // all that was written is synced
	}
}
