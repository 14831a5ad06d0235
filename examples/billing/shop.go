package billing

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Shop accepts orders.
type Shop struct {
	bug    Bug
	client *kgo.Client
}

// NewShop returns a shop, which the caller must close.
func NewShop(c Config) (*Shop, error) {
	opts := c.options("shop", kgo.RecordDeliveryTimeout(15*time.Second))
	switch c.Bug {
	case NoIdempotence:
		opts = append(opts, kgo.DisableIdempotentWrite())
	case AcksOne:
		opts = append(opts, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()),
			kgo.RecordRetries(0)) // so that this bug loses orders, and duplicates none
	}
	client, err := kgo.NewClient(opts...)
	return &Shop{c.Bug, client}, err
}

// Place writes an order. If it returns nil, the order will be billed. Otherwise it may be.
func (s *Shop) Place(ctx context.Context, order string) error {
	record := &kgo.Record{Topic: Orders, Key: []byte(order)}
	err := s.client.ProduceSync(ctx, record).FirstErr()
	if s.bug == IgnoredProduceError {
		return nil
	}
	return err
}

// Close closes the shop's connections.
func (s *Shop) Close() { s.client.Close() }
