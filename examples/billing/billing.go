// Package billing is a small service that kafkatest.Fuzz tests. A Shop writes orders, instances of
// Bill turn each order into an invoice, and a Ledger reads the invoices. The service guarantees
// exactly one invoice for each order that the shop has accepted.
//
// Config.Bug plants one of seven common bugs. None of them shows without a fault.
package billing

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Bug is a planted bug. The zero value is the correct service.
type Bug string

// The bugs.
const (
	IgnoredProduceError Bug = "ignored-produce-error" // the shop accepts an order that it failed to write
	NoIdempotence       Bug = "no-idempotence"        // the shop's retry writes an order twice
	AcksOne             Bug = "acks-one"              // only the leader has an accepted order
	CommitFirst         Bug = "commit-first"          // offsets are committed before the invoices
	Zombie              Bug = "zombie"                // an instance that lost its partitions still writes
	ReadUncommitted     Bug = "read-uncommitted"      // the ledger reads aborted invoices
	UnlistedError       Bug = "unlisted-error"        // the ledger takes a transient error for a broken partition
)

// The topics.
const (
	Orders   = "orders"
	Invoices = "invoices"
)

// Config is what all parts of the service share.
type Config struct {
	Connection []kgo.Opt // seed brokers, dialer, credentials
	Bug        Bug
}

func (c Config) options(clientID string, more ...kgo.Opt) []kgo.Opt {
	return slices.Concat(c.Connection, []kgo.Opt{kgo.ClientID(clientID)}, more)
}
