// Package env is the world as a broker sees it: the three seams, randomness and a place to say
// what happened.
package env

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TokenVerifier knows the keys of those who sign tokens.
type TokenVerifier interface {
	// Verify gives the claims of a token that one of the keys at a URL has signed, as they stand in it. The keys
	// are asked for again after refresh. done runs on the loop, in a later turn.
	Verify(url string, refresh time.Duration, token string, done func(claims []byte, err error))
}

// TokenSource gives tokens by which this node logs in to others.
type TokenSource interface {
	// Token may wait for the network, so it is called off the loop.
	Token(auth.TokenRequest) (string, error)
}

// LogLevels are Kafka's, those of the most important lines first.
var LogLevels = []string{"FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE"}

// Loggers are the parts of a node's log. Clients may change how much each says (KIP-412).
type Loggers interface {
	// Names gives those of all loggers. One of them is "root".
	Names() []string
	// Level is one of LogLevels.
	Level(logger string) string
	// SetLevel sets it; "" has the logger say as much as the one above it.
	SetLevel(logger, level string)
}

// Secret begins the purposes of random numbers that protect something.
const Secret = "secret/"

// Memory is the part of a node's memory budget that the core enforces, in bytes; 0: no limit.
type Memory struct {
	RecentBatches int64 // frames that logs keep for their followers
	FetchSessions int64
	WaitingPolls  int64 // Fetch and ShareFetch requests of consumers that wait for records
	Rebuilt       int64 // batches that a leader has recompressed, and not yet written
	CleanerKeys   int64 // lowers log.cleaner.dedupe.buffer.size
	State         int64 // that clients create; the default of memory.state.max.bytes
	RemoteReads   int64 // records and indexes that were read from the object store
	Indexes       int64 // the offset and time indexes of all logs
	Segments      int64 // the number, local and remote, from which logs roll less often
	// LeaderResponses is for the responses to this broker's replica fetches.
	LeaderResponses int64
	// LargestRequest is the size up to which the network admits a client's request.
	LargestRequest int64
	// LimitsConnections says that Env.MaxConnections comes from the budget, not from open files.
	LimitsConnections bool
}

// Env is everything outside a broker. The same core runs on any implementation of it.
type Env struct {
	Loop scheduler.Loop
	Disk disk.Disk // of the metadata log; of logs: theirs
	// Disks are the log directories, in the order of log.dirs; one of them may be Disk. Nil: Disk is the only one.
	Disks []disk.Disk
	// Store is the object store of tiered storage. It is needed if
	// remote.log.storage.system.enable is true on a broker.
	Store disk.Store
	Net   network.Network
	// MaxConnections is how many connections the node can carry, as the limit of open files has it; 0: any number.
	MaxConnections int
	Memory         Memory
	// State counts what clients create. The node sets it itself; nil: there is no limit.
	State *statelimit.Ledger
	// Rand returns the stream of random numbers for a purpose: independent of all others, so that
	// a new draw in one place shifts no other. Each call restarts the purpose's stream's numbering
	// at a new incarnation of the broker only; keep what it returns. Nobody can guess what is drawn for
	// a purpose that begins with Secret, but in a simulation.
	Rand  func(purpose string) *rand.Rand
	Event event.Sink
	// Stopwatch goes on within a turn, where Loop.Now stands still. It is for what a request takes of request_percentage, and for nothing else
	// that the core decides. Work off the loop may look at it, too. Nil: the time within a turn does not count.
	Stopwatch func() time.Duration
	// Tokens verifies signatures of those who log in by OAUTHBEARER; nil: nobody can.
	Tokens TokenVerifier
	// OwnTokens has this node log in by OAUTHBEARER; nil: it cannot.
	OwnTokens TokenSource
	// Loggers write what the node says of itself; nil: nothing does.
	Loggers Loggers
	// Buggify has rare paths taken more often. Only the simulator sets it; nil takes none.
	Buggify *buggify.Sites
	// Rules replace decisions of replication in the simulator's labs. The daemon sets none.
	Rules rules.Rules
	// AuditFetch gets each partition that an incremental fetch response has skipped as idle: what the
	// client has from earlier responses, and what a full fetch returns. Only the simulator sets it.
	AuditFetch func(p event.Partition, known, full FetchResult)
	// AuditCall gets each *wire.Request and the time of its arrival: with api.Began when its handler
	// begins, with nil before the controller decides, and with its response; see also api.Fetched.
	// The arguments are valid during the call. Only the simulator sets it.
	AuditCall func(request, response any, arrived scheduler.Instant)
	// OnChange gets each administrative request before its response is sent. It may run off the
	// loop, and must neither keep nor modify its argument. Only the daemon sets it.
	OnChange func(Change)
	// OnDialCheck gets the wire.DialCheckTag of another node's ApiVersions, and returns that of the
	// response. Only the daemon sets it.
	OnDialCheck func(theirs []byte) (own []byte)
	// IsClockConfirmed is set by a node that compares its wall clock with others; see MayExpire.
	IsClockConfirmed func() bool
}

// Change is an administrative request with its outcome. A broker and the controller both report a
// request that the broker has forwarded.
type Change struct {
	Principal, Host string // empty for a request of this node itself
	Request         kmsg.Request
	// Response is nil in an early report of the Waiting partitions. For InitProducerId it has the
	// producer of the aborted transaction, and the error of the abort.
	Response      kmsg.Response
	IsDecidedHere bool // the node has not forwarded it
	IsFinal       bool // the response goes to the client, and not to a broker that may retry

	// HasBegun says that the node may have written or forwarded the change. Without it, an error
	// such as NOT_COORDINATOR means that nothing has changed.
	HasBegun bool
	// IsRepeated says that an attempt to forward the request has no known result. That attempt may
	// have made the change, whatever the response says.
	IsRepeated bool
	// IsUnprivileged says that no ACL on this node lets the client make a change of this kind. It is
	// set only for the controller's APIs, which a broker forwards without a check.
	IsUnprivileged bool
	// Partitions may be nil. It is a pointer, so that a Change is comparable.
	Partitions *ChangedPartitions
}

// Changed returns the content of Partitions, which is empty for nil.
func (c *Change) Changed() ChangedPartitions {
	if c.Partitions == nil {
		return ChangedPartitions{}
	}
	return *c.Partitions
}

// ChangedPartitions is what a Change says of partitions besides its response.
type ChangedPartitions struct {
	// Waiting are the partitions whose records a DeleteRecords has deleted on the leader, and for
	// whose followers it had to wait.
	Waiting map[event.Partition]bool
	// Resets are the partitions that an OffsetCommit resets, with the earlier offsets; -1: none.
	Resets map[event.Partition]int64
}

// MayExpire reports whether Loop.UnixMilli may decide that something has expired. It is false only
// while a node starts. Code that runs only on a registered broker need not check it.
func (e *Env) MayExpire() bool { return e.IsClockConfirmed == nil || e.IsClockConfirmed() }

// FetchResult is the fields of a fetched partition whose change an incremental response must carry.
type FetchResult struct {
	ErrorCode                       int16
	HighWatermark, LogStartOffset   int64
	HasRecords, Diverges, Redirects bool
}
