package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"
)

// Kinds of load.
const (
	franzKind = "franz" // a stock producer
	rawKind   = "raw"   // pre-built Produce requests
	fetchKind = "fetch" // pre-built Fetch requests
	shareKind = "share" // a member of a share group
	pacedKind = "paced" // pre-built Produce requests at a steady rate
	tailKind  = "tail"  // the same, and many consumers of each batch
	loneKind  = "lone"  // one Produce request at a time, with pauses
	mixedKind = "mixed" // many producers and consumers

	scatteredKind   = "scattered"    // pre-built Produce requests, each for ten random partitions
	keyedKind       = "keyed"        // a stock producer of records with keys that repeat
	commitKind      = "commit"       // stock clients that commit offsets
	offsetFetchKind = "offset-fetch" // pre-built OffsetFetch requests
	transactionKind = "transaction"  // stock transactional producers

	endToEndKind = "end-to-end" // the mixed load at several rates
	serialKind   = "serial"     // one Produce request at a time, without pauses
	numberedKind = "numbered"   // a stock producer of records that a consumer can verify
	catchUpKind  = "catch-up"   // a stock consumer of those records
	backlogKind  = "backlog"    // a stock consumer of all partitions from their start

	roundRobinKind = "round-robin" // pre-built batches for each partition in turn
)

// leastBytes is the volume of a load at any scale. It fills several of the smallest segments.
const leastBytes = 3 << 20

// row is one benchmark. The load's process gets the exported fields.
type row struct {
	Name        string
	Kind        string
	Acks        int
	Size        int           // bytes of a record (franz, share) or of a batch
	Connections int           // raw, tail; 0 is 1
	Window      int           // requests in flight on a connection (raw, fetch)
	Bytes       int64         // a measurement ends when it has moved so many record bytes,
	For         time.Duration // or after this time
	Fill        int64         // bytes of the topic that is read (fetch, share, tiered storage)
	Segment     int64         // segment.bytes; 0 is the default
	FetchBytes  int32         // of a response (catch-up); 0 is the client's default
	Rate        float64       // MB/s (paced), batches a second (mixed, tail)
	WarmUp      time.Duration // of each pass (mixed)
	Partitions  int           // 0 is 1
	Topic       map[string]string
	TLS         bool
	Codec       string // of JSON records (raw); empty: zeros without compression

	section   *section
	nodes     int      // 0 is 1
	settings  []string // of its brokers
	retention int64    // retention.bytes; 0 is the default
	store     storeKind
	roundTrip time.Duration                       // between its nodes; 0: they are not apart
	objects   []string                            // that a bare broker relays
	prepare   func(context.Context, *trial) error // runs once, before the warm-up
	measure   func(context.Context, *trial) ([]result, error)
	figures   []figure
	goals     []goal
	peers     []string // the programs that run it in addition to lockstepd

	rounds, kafkaRounds int  // without --repeat; 0 is defaultRounds, and rounds
	warmed              bool // unrecorded rounds come first
	alone               bool // a server runs all its rounds at once: its idle topic would disturb others
	fresh               bool // each round has a new cluster
	last                bool // the cluster is stopped afterwards, which is faster than to clean it up

	unreplicated    bool
	fromDisk        bool // its records are evicted from the page cache before each round
	killsController bool
	silent          bool // the node is paused, not killed
	needsJava       bool // its client is in Kafka's jars
	defaultClient   bool // fail-over is also measured with the defaults of franz-go
	seeds           int  // of the simulator; such a row has no cluster
}

func (r *row) partitions() int32 { return int32(max(r.Partitions, 1)) }
func (r *row) nodeCount() int    { return max(r.nodes, 1) }

// servers returns the servers that the page shows for the row.
func (r *row) servers() []string { return append([]string{lockstepd}, r.peers...) }

func (r *row) replicas() int {
	if r.unreplicated {
		return 1
	}
	return min(r.nodeCount(), zones)
}

// written is the most that a measurement adds to the page cache.
func (r *row) written() int64 {
	if r.retention > 0 {
		return (r.retention + r.Segment) * int64(r.replicas())
	}
	if r.fromDisk {
		return r.Fill
	}
	switch r.Kind {
	case franzKind, rawKind, scatteredKind:
		return r.Bytes * int64(r.replicas())
	case pacedKind:
		if r.store != "" { // and its copy
			return 2 * int64(r.Rate*1e6*r.For.Seconds())
		}
		return int64(r.Rate * 1e6 * r.For.Seconds())
	}
	return 0
}

// limit is the time after which a round fails.
func (r *row) limit(timeout time.Duration) time.Duration {
	if r.Partitions >= 1000 {
		timeout *= time.Duration(max(3, r.Partitions/2000))
	}
	if r.nodeCount() > zones {
		timeout *= 2 // twice as many JVMs start
	}
	if r.Kind == endToEndKind {
		return timeout + 10*r.For // its windows, and the search
	}
	return timeout + windows*r.For
}

// roundsOn is the number of rounds that a server runs.
func (r *row) roundsOn(s server, repeat int) int {
	const defaultRounds = 3
	if s.program == kafka {
		return cmp.Or(repeat, r.kafkaRounds, r.rounds, defaultRounds)
	}
	return cmp.Or(repeat, r.rounds, defaultRounds)
}

// adjusted is the row with the options applied.
func (r row) adjusted(o *options) row {
	volume := func(bytes int64) int64 { return max(int64(float64(bytes)*o.scale), leastBytes) }
	r.Bytes, r.Fill = volume(r.Bytes), volume(r.Fill)
	if r.Kind == fetchKind {
		// A response of lockstepd ends with a segment only before the last 448 batches and 8 MiB.
		const beyondCache = 40 * mib
		r.Fill = max(r.Fill, beyondCache)
	}
	r.For, r.WarmUp = o.scaled(r.For), o.scaled(r.WarmUp)
	const leastPartitions = 15
	if r.Partitions > leastPartitions && o.scale < 1 {
		r.Partitions = max(int(float64(r.Partitions)*o.scale), leastPartitions)
	}
	if r.Kind == backlogKind {
		r.Fill = max(r.Fill, leastPartitions*leastBytes)
	}
	if r.seeds > 0 {
		r.seeds = max(int(float64(r.seeds)*o.scale), 1)
	}
	if r.Kind == pacedKind {
		r.Rate, r.Partitions = cmp.Or(o.rate, r.Rate), cmp.Or(o.partitions, r.Partitions)
		r.For = cmp.Or(o.length, max(r.For, time.Duration(leastBytes/r.Rate*1e3)))
	}
	if r.section == &mixedSection && o.batchRate > 0 {
		r.Rate = float64(o.batchRate)
	}
	if r.Name == restartRow {
		r.Partitions = cmp.Or(o.restart, r.Partitions)
	}
	settings := map[string]string{}
	scale := o.scale
	if r.retention > 0 {
		scale = min(scale, 1) // a longer round takes no more disk
		r.retention = max(int64(float64(r.retention)*scale), leastBytes)
		settings["retention.bytes"] = fmt.Sprint(r.retention)
	}
	if r.Segment > 0 {
		r.scaleSegments(scale)
		settings["segment.bytes"] = fmt.Sprint(r.Segment)
	}
	maps.Copy(settings, r.Topic)
	maps.Copy(settings, o.topic)
	r.Topic = settings
	return r
}

// scaleSegments scales the segments of a row, which keeps enough of them to tell its cases apart.
func (r *row) scaleSegments(scale float64) {
	const leastSegments = 48
	r.Segment = max(int64(float64(r.Segment)*scale), leastSegment)
	r.Fill = max(r.Fill, leastSegments*leastSegment)
}
