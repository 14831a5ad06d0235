package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errTimeout is wrapped by the error of a request without a response in time.
var errTimeout = errors.New("no response")

// connection talks to one address, and repeats no request. A client that routes requests would
// wait for dead brokers, and could not reach a fenced one.
type connection struct {
	ctx     context.Context
	client  *kgo.Client
	address string
	timeout time.Duration
}

// connect does no I/O. The connection closes when the context ends.
func (o *Options) connect(ctx context.Context, address string) (*connection, error) {
	own := []kgo.Opt{
		kgo.SeedBrokers(address), kgo.ClientID("lockstepd-status"), kgo.DisableClientMetrics(),
		kgo.RequestTimeoutOverhead(max(o.Timeout, time.Second) + time.Second),
	}
	client, err := kgo.NewClient(slices.Concat(o.Client, own)...)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, client.Close)
	return &connection{ctx, client, address, o.Timeout}, nil
}

func request[R kmsg.Response](c *connection, req kmsg.Request) (resp R, err error) {
	ctx, cancel := context.WithTimeout(c.ctx, c.timeout)
	defer cancel()
	// A request that waits for the handshake of a frozen broker does not watch its context.
	type result struct {
		resp kmsg.Response
		err  error
	}
	done := make(chan result, 1)
	go func() {
		resp, err := c.client.SeedBrokers()[0].Request(ctx, req)
		done <- result{resp, err}
	}()
	select {
	case got := <-done:
		if got.err == nil {
			return got.resp.(R), nil
		}
		if ctx.Err() == nil {
			return resp, got.err
		}
	case <-ctx.Done():
	}
	return resp, fmt.Errorf("%w from %s within %s", errTimeout, c.address, c.timeout)
}

// first tries all addresses at once, and returns the first success. If all fail, it returns the
// error of the earliest address that has responded, or else that of the first address.
func first[T any](
	ctx context.Context, o *Options, addresses []string, try func(*connection) (T, error),
) (value T, via *connection, err error) {
	type result struct {
		index int
		via   *connection
		value T
		err   error
	}
	results := make(chan result, len(addresses))
	for i, address := range addresses {
		go func() {
			r := result{index: i}
			if r.via, r.err = o.connect(ctx, address); r.err == nil {
				r.value, r.err = try(r.via)
			}
			results <- r
		}()
	}
	errs := make([]error, len(addresses))
	for range addresses {
		r := <-results
		if r.err == nil {
			return r.value, r.via, nil
		}
		errs[r.index] = r.err
	}
	return value, nil, cmp.Or(cmp.Or(slices.DeleteFunc(slices.Clone(errs), isSilence)...), errs[0])
}

// Validate fails if an address is malformed.
func (o *Options) Validate() error {
	return kgo.ValidateOpts(append(slices.Clone(o.Client), kgo.SeedBrokers(o.Servers...))...)
}
