package appfuzz

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// weights are the APIs at whose requests seeds inject faults, and how often. Writes weigh most: an
// application must decide what to do when their outcome is unknown.
var weights = map[kmsg.Key]int{
	kmsg.Produce: 12, kmsg.OffsetCommit: 8, kmsg.EndTxn: 6, kmsg.TxnOffsetCommit: 4,
	kmsg.ShareAcknowledge: 8, kmsg.ShareFetch: 4, kmsg.Fetch: 4,
	kmsg.AddPartitionsToTxn: 1, kmsg.AddOffsetsToTxn: 1, kmsg.InitProducerID: 1,
	kmsg.JoinGroup: 1, kmsg.SyncGroup: 1, kmsg.OffsetFetch: 1, kmsg.ListOffsets: 1,
	kmsg.Heartbeat: 1, kmsg.ConsumerGroupHeartbeat: 1, kmsg.ShareGroupHeartbeat: 1,
	kmsg.StreamsGroupHeartbeat: 1, kmsg.Metadata: 1, kmsg.FindCoordinator: 1,
	kmsg.OffsetForLeaderEpoch: 1,
}

// activity counts the requests of one run.
type activity struct {
	counts map[Source]int
	// busy is counts at the last write. Later requests are the polls of an idle application.
	busy    map[Source]int
	changed map[Source]bool // since the last write

	// samples are some requests of each API that has points. They show which faults fit.
	samples  map[kmsg.Key][]kmsg.Request
	software []string // the names and versions in ApiVersions
	brokers  int
	isMember bool // the application has joined a group
}

func newActivity() *activity {
	return &activity{
		counts: map[Source]int{}, busy: map[Source]int{}, changed: map[Source]bool{},
		samples: map[kmsg.Key][]kmsg.Request{},
	}
}

// sample keeps a source's first requests, and ever fewer of the later ones.
func (a *activity) sample(from Source, frame []byte) {
	const perSource, perAPI = 8, 64
	n := a.counts[from]
	if n > perSource && n&(n-1) != 0 || len(a.samples[from.API]) == perAPI || !isSwept(from.API) {
		return
	}
	req := errorreply.ReadRequest(frame)
	if req == nil {
		return
	}
	a.samples[from.API] = append(a.samples[from.API], req)
	a.isMember = a.isMember || from.API == kmsg.JoinGroup || slices.Contains(heartbeatAPIs, from.API)
	if versions, ok := req.(*kmsg.ApiVersionsRequest); ok {
		a.software = append(a.software, versions.ClientSoftwareName+" "+versions.ClientSoftwareVersion)
	}
}

// add counts a request for its client id and for all clients together.
func (a *activity) add(s Source) {
	for _, source := range slices.Compact([]Source{s, {API: s.API}}) {
		a.counts[source]++
		a.changed[source] = true
	}
	switch s.API {
	case kmsg.Produce, kmsg.OffsetCommit, kmsg.EndTxn, kmsg.ShareAcknowledge:
		for source := range a.changed { // order: each is copied alone
			a.busy[source] = a.counts[source]
		}
		clear(a.changed)
	}
}

// requests is how many requests a source sent while the application was busy. All count for a
// source that began later, such as a consumer that never commits.
func (a *activity) requests(s Source) int { return cmp.Or(a.busy[s], a.counts[s]) }

// profile is where an application is active, by API.
type profile []apiUse

func (p profile) uses(apis ...kmsg.Key) bool {
	return slices.ContainsFunc(p, func(u apiUse) bool {
		return slices.Contains(apis, u.sources[0].API)
	})
}

// hasWork reports whether the application does more than look for brokers.
func (p profile) hasWork() bool {
	return slices.ContainsFunc(p, func(u apiUse) bool {
		return u.sources[0].API != kmsg.Metadata && u.sources[0].API != kmsg.FindCoordinator
	})
}

// apiUse is the sources of one API's requests.
type apiUse struct {
	weight  int
	sources []sourceUse
	clients []string          // of the first run, also those with random ids
	errors  []transient.Error // that fit the requests
}

// isOfStreams reports whether Kafka Streams sends some of the requests.
func (u apiUse) isOfStreams() bool {
	return slices.ContainsFunc(u.clients, func(id string) bool {
		return strings.Contains(id, streamThread)
	})
}

type sourceUse struct {
	Source
	requests int
}

// newProfile keeps what two runs have in common. If a client id occurs in only one of them, it is
// probably random, and all clients together are a source, too.
func newProfile(a, b *activity) (p profile) {
	for _, api := range slices.Sorted(maps.Keys(weights)) {
		use, all := apiUse{weight: weights[api]}, Source{API: api}
		use.errors = errorsFor(api, a.samples[api])
		unnamed := a.counts[all]
		for s, n := range a.counts { // order: sorted below
			if s.API == api {
				use.clients = append(use.clients, s.Client)
			}
			if s.API == api && s != all && b.counts[s] > 0 {
				use.sources = append(use.sources, sourceUse{s, min(a.requests(s), b.requests(s))})
				unnamed -= n
			}
		}
		if unnamed > 0 && b.counts[all] > 0 {
			use.sources = append(use.sources, sourceUse{all, min(a.requests(all), b.requests(all))})
		}
		slices.SortFunc(use.sources, func(x, y sourceUse) int {
			return cmp.Compare(x.Client, y.Client)
		})
		if len(use.sources) > 0 {
			p = append(p, use)
		}
	}
	return p
}
