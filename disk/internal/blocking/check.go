package blocking

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/disk"
)

// checkName begins the name of the object that Check writes.
const checkName = "lockstep-check~"

// Probe verifies, without writing, that the store exists and lets this client list keys under
// prefix. It blocks until ctx ends at the latest.
func (s *Store) Probe(ctx context.Context, prefix string) error {
	return s.await(ctx, func(s *Store, done func(error)) disk.Cancel {
		return s.List(prefix+checkName, "", func(_ []disk.Object, err error) { done(err) })
	})
}

// Check is Probe, and then writes, reads and deletes a small object under prefix.
func (s *Store) Check(ctx context.Context, prefix string) error {
	if err := s.Probe(ctx, prefix); err != nil {
		return err
	}
	key := prefix + checkName + rand.Text()
	content := []byte("written by lockstepd check; safe to delete\n")
	err := s.await(ctx, func(s *Store, done func(error)) disk.Cancel {
		return s.Put(key, disk.Body{Bytes: content}, done)
	})
	if err != nil {
		return err
	}
	readErr := s.checkContent(ctx, key, content)
	err = s.await(ctx, func(s *Store, done func(error)) disk.Cancel { return s.Delete(key, done) })
	if readErr != nil {
		return readErr
	}
	return err
}

// checkContent reads from the second byte on, so that it needs the store's support for ranges.
func (s *Store) checkContent(ctx context.Context, key string, content []byte) error {
	p := make([]byte, len(content)-1)
	err := s.await(ctx, func(s *Store, done func(error)) disk.Cancel {
		return s.Get(key, 1, p, func(_ int, _ int64, err error) { done(err) })
	})
	if errors.Is(err, disk.ErrNotExist) || err == nil && !bytes.Equal(p, content[1:]) {
		return fmt.Errorf("%s: object %q does not read back as it was written: %w",
			s.name, key, disk.ErrStoreRejected)
	}
	return err
}

// await makes one call without a loop, and cancels it when ctx ends.
func (s *Store) await(ctx context.Context, call func(*Store, func(error)) disk.Cancel) error {
	direct := *s
	direct.poster = inline{}
	result := make(chan error, 1)
	cancel := call(&direct, func(err error) { result <- err })
	defer context.AfterFunc(ctx, cancel)()
	err := <-result
	if errors.Is(err, disk.ErrCanceled) && ctx.Err() != nil {
		return fmt.Errorf("%s: no response: %v: %w", s.name, ctx.Err(), disk.ErrStoreUnavailable)
	}
	return err
}

// inline runs a callback on the goroutine that posts it.
type inline struct{}

func (inline) Post(f func()) { f() }
