package appfuzz

import (
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// harmlessLate are the APIs whose requests may arrive after their own retry. A late OffsetCommit
// would move offsets back, and a late EndTxn of an older client would end its next transaction. No
// application can prevent that.
var harmlessLate = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.Metadata,
	kmsg.FindCoordinator, kmsg.OffsetForLeaderEpoch, kmsg.ApiVersions,
}

// isFairAt reports whether seeds may draw a kind of fault for an API.
func (p profile) isFairAt(api kmsg.Key, kind string) bool {
	switch kind {
	case serve.FailRequest:
		return len(p.errorsOf(api)) > 0
	case serve.DelayRequest:
		return slices.Contains(harmlessLate, api)
	}
	return true
}

func (p profile) errorsOf(api kmsg.Key) []transient.Error {
	for _, u := range p {
		if u.sources[0].API == api {
			return u.errors
		}
	}
	return nil
}

// errorsFor returns the errors that Apache Kafka could return for one of some requests of an API.
func errorsFor(api kmsg.Key, requests []kmsg.Request) []transient.Error {
	return slices.DeleteFunc(slices.Clone(transient.Of(api)), func(e transient.Error) bool {
		code, _ := errorreply.ParseError(e.Name) // a test checks the table's names
		fits := func(r kmsg.Request) bool {
			return transient.Fits(r, e.Name, e.IsApplied) && errorreply.New(r, code.Code) != nil
		}
		return !slices.ContainsFunc(requests, fits)
	})
}

// mayLast reports whether a healthy cluster can return an error for seconds. A topic is unknown
// only until the metadata arrives, and a member's new state ends the error about its old one.
func mayLast(name string) bool {
	e, err := errorreply.ParseError(name)
	return err == nil && e.Retriable && e.Code != kerr.UnknownTopicOrPartition.Code &&
		e.Code != kerr.UnknownTopicID.Code
}

func (p profile) drawAimed(r *rand.Rand, api kmsg.Key, kind string) serve.Fault {
	f := serve.Fault{Kind: kind, Client: sender}
	if kind == serve.FailRequest {
		all := p.errorsOf(api)
		e := all[r.IntN(len(all))]
		f.Error, f.Applied = e.Name, e.IsApplied
	}
	if kind == serve.FailRequest && mayLast(f.Error) || kind == serve.LoseResponse {
		// Once, more often than an application retries, or for all of the fault's duration.
		f.Count = []int{0, 3, 10, -1}[r.IntN(4)]
	}
	return f
}

// withoutErrorsOf returns a profile whose seeds spare the errors after which the sweep has shown a
// known bug. That bug would hide what the seed's other faults do.
func (p profile) withoutErrorsOf(triggers []Step) profile {
	p = slices.Clone(p)
	for i := range p {
		p[i].errors = slices.DeleteFunc(slices.Clone(p[i].errors), func(e transient.Error) bool {
			return slices.ContainsFunc(triggers, func(s Step) bool {
				return s.API == p[i].sources[0].API && s.Aimed.Error == e.Name
			})
		})
	}
	return p
}
