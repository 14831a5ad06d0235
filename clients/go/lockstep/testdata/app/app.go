// Package app is a user's application. Its franz-go is older than the version that Lockstep requires.
package app

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Bill produces an order, consumes it and commits its offset.
func Bill(ctx context.Context, client *kgo.Client) error {
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		return err
	}
	if err := client.PollRecords(ctx, 1).Err(); err != nil {
		return err
	}
	return client.CommitUncommittedOffsets(ctx)
}
