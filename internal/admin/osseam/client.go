package osseam

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client implements seam.Client.
type Client struct {
	ctx    context.Context
	client *kgo.Client
}

// NewClient returns a client whose requests fail once ctx has ended.
func NewClient(ctx context.Context, client *kgo.Client) *Client { return &Client{ctx, client} }

// Request implements seam.Client.
func (c *Client) Request(broker int32, req kmsg.Request) (resp kmsg.Response, err error) {
	if broker == seam.AnyBroker {
		resp, err = c.client.Request(c.ctx, req)
	} else {
		resp, err = c.client.Broker(int(broker)).Request(c.ctx, req)
	}
	if err != nil && isHopeless(err) {
		err = seam.AsPermanent(err)
	} else if err != nil {
		c.client.ForceMetadataRefresh() // the broker may have a new address
	}
	return resp, err
}

// isHopeless reports whether a retry would fail in the same way.
func isHopeless(err error) bool {
	return seam.IsPermanent(err) || errors.Is(err, context.Canceled) ||
		errors.As(err, &x509.UnknownAuthorityError{}) || errors.As(err, &x509.HostnameError{}) ||
		errors.As(err, &x509.CertificateInvalidError{})
}
