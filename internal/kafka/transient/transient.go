// Package transient lists the errors that Apache Kafka returns to a correct client in normal
// operation: leaders and coordinators move, replicas lag, disks fail, brokers restart, metadata
// propagates and groups rebalance.
//
// The list follows from what brokers do, not from what clients survive. It omits errors that are
// fatal by design, and errors such as OFFSET_OUT_OF_RANGE whose false claim would harm a correct
// client.
package transient

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Error is one way in which a request fails.
type Error struct {
	Name      string // as errorreply.ErrorName returns it
	IsApplied bool   // the broker has written the request, and then failed to confirm that
}

// APIs returns the APIs that have errors, sorted by key.
func APIs() []kmsg.Key { return slices.Sorted(maps.Keys(table)) }

// Of returns the errors of an API, the likeliest in production first.
func Of(api kmsg.Key) (all []Error) {
	for _, e := range table[api] {
		all = append(all, e.Error)
	}
	return all
}

// Fits reports whether Kafka could fail this very request with an error. An error that the table
// does not list for the API always fits, with one exception: no error fits an unprotected first
// batch of a producer, unless the broker applies that batch.
func Fits(req kmsg.Request, name string, isApplied bool) bool {
	if !isApplied && hasUnprotectedFirstBatch(req) {
		return false
	}
	entries := table[kmsg.Key(req.Key())]
	i := slices.IndexFunc(entries, func(e entry) bool { return e.Error == Error{name, isApplied} })
	if i < 0 {
		i = slices.IndexFunc(entries, func(e entry) bool { return e.Name == name })
	}
	isUnmet := func(c condition) bool { return !c(req) }
	return i < 0 || !slices.ContainsFunc(entries[i].needs, isUnmet)
}

// entry is an error, and the conditions that a request must all meet to get it.
type entry struct {
	Error
	needs []condition
}

func rejected(name string, needs ...condition) entry { return entry{Error{name, false}, needs} }

func applied(name string, needs ...condition) entry { return entry{Error{name, true}, needs} }
