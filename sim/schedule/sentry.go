package schedule

import (
	"errors"
	"fmt"
	"time"
)

// SentryOptions is a client that repeats every operation at every leader and coordinator. It reacts
// at once, so its outages are the cluster's (P15).
type SentryOptions struct {
	Interval time.Duration // between two rounds of all operations; 0: there is no sentry
	Timeout  time.Duration // of a request; a longer wait for an operation is an outage
	// Topic has a partition of small records for each broker, and then those of large records.
	Topic TopicOptions
}

// Sentry is the name of that client's host, and of its topic.
const Sentry = "sentry"

func (s *SentryOptions) fields() []field {
	own := []field{{"interval", &s.Interval}, {"timeout", &s.Timeout}}
	return append(own, s.Topic.fields()[1:]...)
}

func plainSentry() SentryOptions {
	return SentryOptions{
		Interval: time.Second, Timeout: time.Second,
		Topic: TopicOptions{Name: Sentry, RF: 3, MinISR: 2},
	}
}

// HasSentry reports whether the schedule has a sentry line.
func (o *Options) HasSentry() bool { return o.Sentry.Topic.Name != "" }

func (o *Options) checkSentry() error {
	switch s := &o.Sentry; {
	case !o.HasSentry():
		return nil
	case s.Interval < time.Millisecond || s.Timeout < time.Millisecond:
		return errors.New("sentry: interval and timeout must be at least 1ms")
	case s.Topic.Partitions <= o.Cluster.Brokers:
		return fmt.Errorf("sentry: it needs more partitions than brokers, as in partitions=%d",
			2*o.Cluster.Brokers)
	case !o.HasShares() || !o.HasTransactions() || o.Transactions.Version != NewestTxnVersion:
		return errors.New("sentry: it needs the lines offsets, shares, and transactions with version=2")
	case o.Live.On() || o.Cluster.IsRebuilt():
		return errors.New("sentry: it needs a new cluster without live clients")
	}
	return nil
}
