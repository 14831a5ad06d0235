package core_test

import (
	"go/token"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// pure are the packages that any package of the core may import: they compute, and know neither
// time, nor the machine, nor another goroutine. (Of time and math/rand/v2 the tidy lint allows
// the types only.) What is not named here or in edges is forbidden: os, net, syscall, runtime,
// reflect, unsafe, log, scheduler/virtual, disk/simdisk, …
var pure = []string{
	"bytes", "cmp", "encoding/binary", "errors", "fmt", "iter", "maps", "math", "math/bits", "slices", "sort", "strconv", "strings",
	"time",         // Duration
	"unicode/utf8", // of names

	module + "internal/base/periodic", // declarations of tasks, for the simulator
	module + "internal/base/kstring",  // strings beyond the protocol's limit
}

const (
	compress = "github.com/klauspost/compress/"
	kafka    = "github.com/twmb/franz-go/pkg/"
)

// edges are the other imports, direct ones, with the reason of each.
var edges = map[string]map[string]string{
	"core/event":             {},
	"core/invariant":         {"internal/base/invariant": "the seams assert in the same way"},
	"core/internal/freelist": {},
	"core/internal/treeset":  {"github.com/google/btree": "order and ranges"},
	"core/buggify": {
		"core/invariant": "the build tag of costly assertions",
		"math/rand/v2":   "streams of random numbers, one a site",
	},
	"core/rules": {},
	"core/env": {
		"core/internal/statelimit": "the count of state that all packages share",
		kafka + "kmsg":             "the requests that the audit log gets",
		"core/rules":               "decisions that a lab replaces",
		"core/auth":                "how this node asks for a token",
		"core/buggify":             "rare paths that a simulated run arms",
		"core/event":               "where to say what happened",
		"scheduler":                "a seam",
		"disk":                     "a seam",
		"network":                  "a seam",
		"math/rand/v2":             "streams of random numbers, one a purpose",
	},
	"core/config": {
		"core/auth":                 "principals in super.users, mechanisms, rules for the names of certificates",
		"internal/format/remotelog": "valid prefixes of object keys",
		"internal/format/jaas":      "the parser of sasl.jaas.config",
		"internal/base/safetext":    "URLs without their credentials",
		"unicode/utf16":             "surrogate pairs in properties files",
		"net/url":                   "voters and listeners are URLs", "net/netip": "limits of single addresses",
		"regexp": "the clients that a metrics subscription is for", "regexp/syntax": "how large an expression is",
	},
	"core/record": {
		"hash/crc32":                "CRC-32C of a batch",
		"io":                        "the codecs' readers and writers",
		"sync":                      "validation runs on many goroutines, off the loop",
		"crypto/sha256":             "stands for the end of a long key",
		compress + "gzip":           "codec 1",
		compress + "s2":             "codec 2; the decoder only: the encoder differs between machines",
		"github.com/golang/snappy":  "codec 2; the encoder only",
		"github.com/pierrec/lz4/v4": "codec 3",
		compress + "zstd":           "codec 4",
		kafka + "kerr":              "verdicts on a batch are Kafka's errors",
	},
	"core/record/legacytest": {
		"core/record": "codecs", "hash/crc32": "CRC-32 of a message",
	},
	"core/internal/testbroker": { // only tests import it
		"core/env": "the broker's seams", "core/event": "what it emits", "math/rand/v2": "its streams",
		"core/metadata": "the test is the controller", "core/record": "batches to produce",
		"core/replica": "what it is for", "core/storage": "their logs", "core/wire": "their peers",
		"disk/simdisk": "its disk", "network/simnet": "its network", "scheduler/virtual": "its time",
		kafka + "kmsg": "AlterPartition, which gets no response",
	},
	"core/wire": {
		"core/internal/fetchwindow": "the number of its tag",
		"core/auth":                 "logins to other nodes",
		"core/env":                  "connections, timers", "core/event": "lost connections", "core/invariant": "assertions",
		"core/record": "batches are checked where frames are decoded, off the loop",
		"network":     "frames", "scheduler": "request timeouts",
		"math/rand/v2": "jitter of reconnects",
		"sync":         "pools of decoded messages: decoding runs on many goroutines, off the loop",
		kafka + "kmsg": "requests and responses",
		kafka + "kerr": "error codes",
	},
	"core/internal/journal": {
		"core/internal/async": "steps on the disk", "core/invariant": "assertions",
		"disk": "its files, and those that it makes durable", "scheduler": "one frame for a turn",
		"hash/crc32": "frames carry one", "math/rand/v2": "the first generation", "path": "names",
	},
	"core/internal/recovery": {"core/invariant": "assertions"},
	"core/internal/tailcopy": {"core/storage": "the result of a copy"},
	"core/storage": {
		"core/internal/recovery":   "decides what a start does with a log",
		"core/internal/statelimit": "counts producers",
		"core/internal/async":      "steps on the disk", "core/internal/journal": "shared fsyncs",
		"core/buggify": "names of its sites", "core/config": "how long a configured time is at most",
		"core/env": "disk and timers", "core/event": "appends, truncations", "core/invariant": "assertions",
		"core/record":  "what a log is made of",
		"disk":         "segments, indexes, checkpoints",
		"network":      "chunks of a read; frames that an append holds on to",
		"scheduler":    "timers of flush and retention",
		"hash/crc32":   "producer snapshots carry one",
		"math/rand/v2": "segment.jitter.ms",
		"crypto/aes":   "the cleaner knows a key by its hash", "crypto/cipher": "likewise", "crypto/subtle": "likewise",
		"encoding/base64":       "directory ids in meta.properties",
		"core/internal/treeset": "segments and sparse indexes: order and ranges",
		kafka + "kerr":          "answers about offsets and producers",
		"encoding/json":         "the clean-shutdown mark is JSON", "encoding/hex": "names of deleted directories", "path": "names of files",
	},
	"core/metadata": {
		"core/invariant": "assertions",
		"core/auth":      "ACLs",
		"core/env":       "where to say what was applied", "core/event": "partitions' names",
		"core/record":           "batches of the metadata log",
		"core/internal/treeset": "persistent trees: an image is a copy-on-write clone",
		kafka + "kbin":          "metadata records are written by hand",
	},
	"core/raft": {
		"core/internal/tailcopy": "the copy before a truncation",
		"core/internal/tagged":   "our tagged fields",
		"core/rules":             "the decisions that a lab replaces",
		"core/internal/async":    "disk operations in order",
		"core/buggify":           "names of its sites",
		"core/env":               "all three seams", "core/event": "elections, commits",
		"core/invariant": "assertions",
		"core/record":    "control records: leader change, voters",
		"core/storage":   "the metadata log is a log like any other",
		"core/wire":      "peers",
		"disk":           "quorum-state, snapshots", "network": "voters' addresses, chunks of a fetch",
		"scheduler":       "election and fetch timers",
		"math/rand/v2":    "election jitter",
		"encoding/json":   "quorum-state is JSON",
		"hash/crc32":      "the checksum of quorum-state",
		"encoding/base64": "directory ids",
		kafka + "kmsg":    "quorum requests", kafka + "kerr": "error codes",
	},
	"core/internal/async": {},
	"core/internal/clock": {
		"scheduler": "the loop that it wraps", "core/event": "warnings", "core/invariant": "assertions",
		"core/internal/async": "the loop's slow workers",
	},
	"core/internal/tagged": {kafka + "kmsg": "tagged fields"},
	"core/internal/groupfence": {
		"core/internal/tagged": "our tagged fields", kafka + "kmsg": "that tagged field",
		"core/config":      "the name of __consumer_offsets",
		"core/coordinator": "a group's partition", "core/metadata": "its leader epoch",
	},
	"core/internal/barrier": {
		"core/internal/tagged": "our tagged fields", kafka + "kmsg": "a tagged field of AlterPartition",
	},
	"core/internal/handover": {
		"core/internal/tagged": "our tagged fields", kafka + "kmsg": "requests to the controller",
		"hash/crc32": "the places of kept partitions",
	},
	"core/internal/fetchwindow": {
		"core/internal/tagged": "our tagged fields", kafka + "kmsg": "the fetches that have them",
		"core/buggify": "thresholds", "scheduler": "the times of responses",
	},
	"core/internal/links": {
		"core/internal/tagged": "our tagged fields",
		"core/env":             "timers", "core/event": "stalled links", "core/wire": "overdue requests, probes",
		"core/internal/handover": "what a heartbeat reports", "network": "addresses",
		"scheduler": "the time between looks", kafka + "kmsg": "probes are ApiVersions requests",
	},
	"core/internal/statelimit": {
		"core/event": "warnings", "core/invariant": "assertions", "scheduler": "recounts",
		"core/internal/tagged": "the room of other nodes", kafka + "kmsg": "that tagged field",
		kafka + "kerr": "rejections",
	},
	"core/internal/metaweight": {"core/metadata": "what it weighs", "core/auth": "ACLs"},
	"core/internal/loginfo": {
		kafka + "kmsg": "heartbeats carry queries and reports", kafka + "kbin": "their encoding",
	},
	"core/internal/probe": {"network": "connections that are opened and closed"},
	"core/internal/yield": {"core/env": "the loop", "core/buggify": "the name of its site"},
	"core/controller": {
		"core/internal/statelimit": "admits metadata",
		"core/internal/metaweight": "the bytes of a change",
		"core/config":              "the keys of replication",
		"core/rules":               "the decisions that a lab replaces",
		"core/internal/yield":      "large requests",
		"core/internal/probe":      "whether a broker's process has ended", "network": "brokers' addresses",
		"core/internal/handover": "leaders resign",
		"core/internal/barrier":  "the controller confirms coordinators",
		"core/internal/loginfo":  "elections by the replicas' logs",
		"crypto/subtle":          "comparing tokens", "encoding/base64": "ids of tokens",
		"core/auth":    "ACLs, SCRAM credentials",
		"core/buggify": "names of its sites",
		"core/env":     "timers", "core/event": "what the controller decided", "core/invariant": "assertions",
		"core/metadata":         "records and the image",
		"scheduler":             "broker sessions",
		"math/rand/v2":          "placement of replicas",
		"net/netip":             "quotas of addresses",
		"core/internal/treeset": "sessions and awaited offsets in order",
		kafka + "kmsg":          "requests and responses", kafka + "kerr": "error codes",
	},
	"core/replica": {
		"core/internal/fetchwindow": "several fetches in flight",
		"core/internal/tailcopy":    "the copy before a truncation",
		"core/internal/async":       "decompression off the loop",
		"core/internal/statelimit":  "admits producers",
		"core/rules":                "the decisions that a lab replaces",
		"core/internal/yield":       "many new logs",
		"core/internal/handover":    "leaders resign",
		"core/internal/barrier":     "the controller confirms coordinators",
		"core/internal/freelist":    "bounds the structures that are kept for reuse",
		"core/buggify":              "names of its sites",
		"core/env":                  "timers", "core/event": "leaderships, high watermarks", "core/invariant": "assertions",
		"core/metadata": "images and deltas to follow",
		"core/quota":    "rates of throttled replication",
		"core/record":   "batches",
		"core/storage":  "partitions' logs",
		"core/wire":     "peers to fetch from; fetch responses",
		"network":       "frames and chunks",
		"scheduler":     "delayed produces and fetches",
		kafka + "kmsg":  "requests and responses", kafka + "kerr": "error codes",
	},
	"core/coordinator": {
		"core/internal/statelimit": "counts the machines",
		"core/invariant":           "assertions",
		"core/buggify":             "names of its sites",
		"core/env":                 "timers", "core/event": "what was loaded",
		"core/metadata": "how many partitions the topic has",
		"core/record":   "batches",
		"core/replica":  "the partitions that this broker leads",
		"core/storage":  "reads of their logs",
		"scheduler":     "timers",
		kafka + "kerr":  "error codes",
	},
	"core/internal/tier": {
		"core/env": "the store, timers", "core/event": "copies, deletions, outages",
		"core/invariant": "assertions", "core/internal/async": "requests in order",
		"core/metadata": "which topics exist, and who leads the metadata topic",
		"core/quota":    "rates of copies and reads",
		"core/raft":     "the offsets that a recovery of the quorum skips",
		"core/record":   "batches of the store and of the metadata topic",
		"core/replica":  "the tiered partitions", "core/storage": "their logs and indexes",
		"core/wire":                 "fetches from this broker",
		"internal/format/remotelog": "the formats of records and objects",
		"disk":                      "the store", "network": "blocks are frames", "scheduler": "timers",
		"math/rand/v2": "ids of segments",
		kafka + "kmsg": "requests for the metadata topic", kafka + "kerr": "error codes",
	},
	"core/streams": {
		kafka + "kmsg": "what members say of their topology and tasks",
	},
	"core/group": {
		"core/internal/statelimit": "admits members and offsets",
		"core/internal/tagged":     "our tagged field of an offset",
		"core/buggify":             "thresholds",
		"core/streams":             "topics and tasks of streams groups",
		"core/event":               "names of partitions",
		"core/coordinator":         "shards of __consumer_offsets",
		"core/env":                 "timers",
		"core/invariant":           "assertions", "core/storage": "guards",
		"core/metadata": "which topics there are",
		"core/record":   "how the offsets topic is compressed",
		"core/replica":  "the runtime's partitions",
		"scheduler":     "sessions and rebalance timers",
		"math/rand/v2":  "member ids", "encoding/base64": "member ids in Kafka's form",
		"regexp": "topics that members subscribe to; linear in its input", "core/config": "how large an expression may be, and how long a time",
		kafka + "kmsg": "requests, responses and records", kafka + "kerr": "error codes", kafka + "kbin": "records that kmsg does not have",
	},
	"core/sharestate": {
		"core/internal/statelimit": "admits states",
		"core/internal/groupfence": "marks the requests of a group's coordinator",
		"core/invariant":           "assertions",
		"core/coordinator":         "shards of __share_group_state",
		"core/env":                 "timers", "core/event": "names of partitions",
		"core/metadata":   "which topics there are, and who leads the coordinator's",
		"core/replica":    "the runtime's partitions",
		"scheduler":       "timers",
		"encoding/base64": "ids of topics in keys",
		kafka + "kmsg":    "requests to the coordinator", kafka + "kerr": "error codes", kafka + "kbin": "records that kmsg does not have",
	},
	"core/dlq": {
		"core/internal/async": "decompression off the loop",
		"core/invariant":      "assertions",
		"core/env":            "timers", "core/event": "names of partitions, letters that are lost",
		"core/metadata": "who leads a dead-letter topic",
		"core/record":   "batches of dead letters",
		"core/replica":  "the partitions that have the records",
		"core/storage":  "reads of their logs",
		"scheduler":     "how long a letter was tried",
		kafka + "kmsg":  "produces", kafka + "kerr": "error codes",
	},
	"core/share": {
		"core/internal/statelimit": "admits share-partitions",
		"core/dlq":                 "where records go that a group gives up",
		"core/env":                 "timers", "core/event": "names of partitions",
		"core/invariant":  "assertions",
		"core/metadata":   "which topics there are",
		"core/record":     "which batches are of aborted transactions",
		"core/replica":    "the partitions that this broker leads",
		"core/sharestate": "what is kept of a partition",
		"core/storage":    "reads of their logs",
		"scheduler":       "locks of records",
		kafka + "kerr":    "error codes",
	},
	"core/txn": {
		"core/internal/statelimit": "admits transactional ids",
		"core/invariant":           "assertions",
		"core/buggify":             "names of its sites", "core/coordinator": "shards of __transaction_state",
		"core/env": "timers", "core/event": "partitions' names",
		"core/metadata":         "who leads the partitions that are to have markers",
		"core/replica":          "the runtime's partitions",
		"scheduler":             "timeouts of transactions",
		"regexp":                "which transactional ids to list; linear in its input",
		"core/internal/treeset": "transactional ids in order",
		kafka + "kmsg":          "records and markers", kafka + "kerr": "error codes",
	},
	"core/quota": {
		"core/metadata": "who has which limit",
		"scheduler":     "instants",
	},
	"core/auth": {
		"net/netip": "hosts and networks in ACLs", "core/internal/treeset": "ACLs in order: those of a prefix are found by it",
		kafka + "kbin": "principals as brokers tell them each other",
		"math/rand/v2": "nonces and salts",
		"regexp":       "what clients with a certificate are called; linear in its input",
		"crypto/hmac":  "SCRAM", "crypto/pbkdf2": "SCRAM", "crypto/sha256": "SCRAM", "crypto/sha512": "SCRAM", "hash": "SCRAM",
		"crypto/subtle": "comparing secrets", "encoding/base64": "SCRAM's messages", "encoding/json": "claims of tokens",
	},
	"core/api": {
		"internal/base/safetext":    "names in the lines of denials",
		"core/internal/fetchwindow": "the pace of responses to a follower",
		"core/internal/statelimit":  "the room of followers",
		"core/internal/tagged":      "our tagged fields",
		"core/internal/handover":    "the mark of a stalled follower", "core/internal/links": "probes",
		"core/internal/yield":      "large requests",
		"core/internal/groupfence": "rejects a group's former coordinator",
		"core/internal/probe":      "whether a leader's process has ended",
		"core/internal/freelist":   "bounds the structures that are kept for reuse",
		"core/auth":                "who asks",
		"core/txn":                 "the transaction coordinator",
		"core/record":              "markers", "core/storage": "guards and producer states",
		"core/coordinator": "which partition a group belongs to", "core/group": "the group coordinator",
		"core/share": "share groups' records", "core/sharestate": "the share coordinator",
		"core/dlq":     "names of settings",
		"core/streams": "topics that streams groups need",
		"core/buggify": "names of its sites",
		"core/env":     "connections, timers", "core/event": "bad requests", "core/invariant": "assertions",
		"core/config": "what is configured", "core/controller": "requests that write metadata",
		"core/metadata": "requests that read metadata", "core/raft": "the quorum's requests",
		"core/quota":   "what clients may use",
		"core/replica": "produce and fetch",
		"core/wire":    "requests and responses",
		"network":      "connections", "scheduler": "timers",
		"math/rand/v2": "ids of sessions and topics", "encoding/base64": "ids of metrics clients", "hash/crc32": "ids of metrics subscriptions",
		kafka + "kmsg": "requests and responses", kafka + "kerr": "error codes",
	},
	"core": {
		"core/internal/statelimit": "wiring", "core/internal/metaweight": "counts the image",
		"core/internal/links":       "links that make no progress",
		"internal/format/remotelog": "the layout of the object store",
		"core/internal/tier":        "wiring",
		"core/quota":                "windows of the quotas of tiered storage",
		"core/coordinator":          "the state of a coordinator as records, for the simulator",
		"core/internal/async":       "disk operations in order",
		"core/internal/clock":       "wiring",
		"core/internal/handover":    "heartbeats report hanging disks",
		"core/internal/loginfo":     "logs are described in heartbeats",
		"core/auth":                 "logins to other nodes",
		"core/buggify":              "names of its sites",
		"core/env":                  "what a broker is given", "core/event": "starting, ready, stopped",
		"core/api": "wiring", "core/config": "wiring", "core/dlq": "wiring", "core/group": "wiring", "core/invariant": "assertions", "core/record": "wiring", "core/share": "wiring", "core/sharestate": "wiring", "core/txn": "wiring", "core/controller": "wiring", "core/metadata": "wiring", "core/raft": "wiring",
		"core/replica": "wiring", "core/storage": "wiring", "core/wire": "wiring",
		"disk": "the log directory", "network": "listeners", "scheduler": "heartbeats",
		"math/rand/v2": "ids drawn at first start", "encoding/base64": "the cluster id's text", "hash/fnv": "one cluster id for all that have the same voters",
		kafka + "kmsg": "registration and heartbeats", kafka + "kerr": "error codes",
	},
}

// badImports says which imports of a package are not allowed.
func badImports(fset *token.FileSet, p sourcePackage) (bad []string) {
	allowed := edges[p.path]
	for _, f := range p.files {
		for _, spec := range f.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			name := strings.TrimPrefix(imported, module)
			switch {
			case spec.Name != nil && (spec.Name.Name == "." || spec.Name.Name == "_"):
				bad = append(bad, complaint(fset, spec.Pos(), "import of %s as %q hides what is used", name, spec.Name.Name))
			case allowed == nil:
				return append(bad, complaint(fset, f.Package, "package %s is not in the table of core/deps_test.go", p.path))
			case allowed[name] == "" && !slices.Contains(pure, imported):
				bad = append(bad, complaint(fset, spec.Pos(), "%s may not import %s (core/deps_test.go says what it may, and why)", p.path, name))
			}
		}
	}
	return bad
}

func TestCoreImportsOnlyWhatTheTableAllows(t *testing.T) {
	s := core(t)
	for _, p := range s.packages {
		for _, bad := range badImports(s.fset, p) {
			t.Error(bad)
		}
		t.Logf("%s has no use for %q", p.path, unusedEdges(p))
	}
}

// unusedEdges are what the table allows a package without need; go test -v tells.
func unusedEdges(p sourcePackage) (unused []string) {
	used := map[string]bool{}
	for _, f := range p.files {
		for _, spec := range f.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			used[strings.TrimPrefix(imported, module)] = true
		}
	}
	for _, edge := range slices.Sorted(maps.Keys(edges[p.path])) {
		if !used[edge] {
			unused = append(unused, edge)
		}
	}
	return unused
}

func TestImportsOfCoreFormLayers(t *testing.T) {
	done := map[string]bool{}
	var visit func(pkg string, above []string)
	visit = func(pkg string, above []string) {
		if slices.Contains(above, pkg) {
			t.Errorf("the table allows the cycle %s", strings.Join(append(above, pkg), " → "))
		}
		if done[pkg] {
			return
		}
		done[pkg] = true
		for imported := range edges[pkg] {
			visit(imported, append(slices.Clone(above), pkg))
		}
	}
	for pkg := range edges {
		visit(pkg, nil)
	}
}

func TestEveryEdgeHasAReason(t *testing.T) {
	for pkg, imports := range edges {
		for imported, reason := range imports {
			if reason == "" || slices.Contains(pure, imported) {
				t.Errorf("%s → %s: reason %q; pure packages need no edge", pkg, imported, reason)
			}
		}
	}
}

func TestImportLintFires(t *testing.T) {
	const text = `package raft

import (
	"fmt"
	. "strings"
	"os"
	"net"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk/simdisk"
	v "github.com/lockstep/lockstep/scheduler/virtual"
)
`
	const says = " (core/deps_test.go says what it may, and why)"
	expectComplaints(t, badImports, "core/raft", text,
		`planted.go:5: import of strings as "." hides what is used`,
		"planted.go:6: core/raft may not import os"+says,
		"planted.go:7: core/raft may not import net"+says,
		"planted.go:9: core/raft may not import core/api"+says,
		"planted.go:11: core/raft may not import disk/simdisk"+says,
		"planted.go:12: core/raft may not import scheduler/virtual"+says)
	expectComplaints(t, badImports, "core/novel", "package novel\n\nimport \"fmt\"\n",
		"planted.go:1: package core/novel is not in the table of core/deps_test.go")
}

// expectComplaints runs a lint on planted source.
func expectComplaints(t *testing.T, lint func(*token.FileSet, sourcePackage) []string, pkg, text string, want ...string) {
	t.Helper()
	fset, p := plant(t, pkg, text)
	if got := lint(fset, p); !slices.Equal(got, want) {
		t.Errorf("the lint says\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}
