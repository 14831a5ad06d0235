package check

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// apidiff does not follow an alias into another package. This file fails to compile if a released
// method or field of such a type changes, or if an interface gains a method.
var (
	_ interface {
		Finish(scheduler.Instant)
		Copied(event.Partition, int32, int64)
		MayHang() bool
		Cause(string) string
		Judge(Inspector, *metadata.Image, bool) (wrong string)
	} = new(Backup)
	_ interface {
		Begin(scheduler.Instant) *Backup
	} = new(Backups)
	_ *int    = &new(Commit).Partition
	_ *int    = &new(Commit).Number
	_ *string = &new(Commit).Metadata
	_ *int64  = &new(Counts).Sent
	_ *int64  = &new(Counts).Acked
	_ *int64  = &new(Counts).GaveUp
	_ *int64  = &new(Counts).Read
	_ *int64  = &new(Counts).Lost
	_ *int64  = &new(Counts).Reread
	_ *int64  = &new(Counts).SendSkips
	_ *int64  = &new(Counts).WriteCycles
	_ interface {
		Observe(*Observation)
		AfterTurn(int32, scheduler.Instant)
		AtEnd(scheduler.Instant) []Violation
	} = new(Derived)
	_ interface {
		String() string
		Text() string
	} = new(Excuse)
	_ *[NumExcuses]bool = &new(Excuses).Taken
	_ *bool             = &new(GroupKind).Native
	_ *bool             = &new(GroupKind).Mixed
	_ *bool             = &new(GroupKind).Transactional
	_ interface {
		IsDeposed() bool
		Epoch(string, int32)
		Assignment(string, int32, []coordlog.Unit)
		Offset(event.Partition, int64, string)
		Deleted()
		Unused()
		Used()
		Rebalanced(event.Partition, int64, int64)
		InUse(string)
		ShareStart([16]byte, int32, int64)
	} = new(GroupResponse)
	_ interface {
		Add(string, event.Partition, GroupKind)
		Owns(int, int32, string, []int, scheduler.Instant, scheduler.Instant) []Violation
		Doubtful(int, scheduler.Instant)
		GoesOn(int, int32, string, scheduler.Instant, scheduler.Instant) []Violation
		Has(int, int, string, scheduler.Instant, scheduler.Instant, scheduler.Instant) []Violation
		Sent(int, int, int64, int32, string, scheduler.Instant, scheduler.Instant) Commit
		Taken(int, Commit, scheduler.Instant)
		Answered(int, Commit, Fate, scheduler.Instant) []Violation
		Fetched(int, int, int64, string, bool, scheduler.Instant, scheduler.Instant) []Violation
		Joining(int, string)
		Joined(int, string)
		Synced(int, string, string)
		Fenced(int, string, string, scheduler.Instant) []Violation
	} = new(Groups)
	_ interface {
		Unseen(scheduler.Instant) []Unseen
		Judge(scheduler.Instant) []Violation
		Liveness(scheduler.Instant) []Violation
		ReadsUncommitted(int)
		Initialized(int, int64, int16, scheduler.Instant)
		Begin(int, int) (id int32)
		BeginAs(int, bool, scheduler.Instant) (id int32)
		Ending(int32, bool, scheduler.Instant)
		End(int32, bool, bool, scheduler.Instant)
		Sent(int, int, int64, int, scheduler.Instant)
		Acked(int, int, int64, int, int64, scheduler.Instant)
		GaveUp(int, int, int64, int, scheduler.Instant)
		Reset(int, int, int64, scheduler.Instant)
		Moved(int, int, int64, scheduler.Instant)
		Polled(int, int)
		Passed(int, int, int64)
		Read(int, int, int64, int, int64, uint32, scheduler.Instant)
		Corrupted(int, int, int64, scheduler.Instant)
		Counts() Counts
		LostBy(int) int64
		Repeated(int) (duplicates, reordered int64)
		Losses() []Loss
		AddCopiers(string, event.Partition, []int, int, int)
		Misled(string)
		CopiesLoosely(string)
		Copied(int32, int, int, int64, int, int, int64)
		Consumed(int32, int, int, int64)
	} = new(History)
	_ *int    = &new(Letter).Partition
	_ *int64  = &new(Letter).Offset
	_ *int64  = &new(Letter).Writer
	_ *int64  = &new(Listed).Offset
	_ *int64  = &new(Listed).Timestamp
	_ *int32  = &new(Listed).Epoch
	_ *string = &new(Loss).Reason
	_ *int64  = &new(Loss).Records
	_ interface {
		Forked() bool
		DiskLost(int32)
		MajorityLost(bool, scheduler.Instant)
		Observe(*Observation)
		Check() *Violation
		AtEnd(scheduler.Instant) []Violation
		Recovering(int32, int32, int32, scheduler.Instant)
		Recovered(int32, scheduler.Instant)
	} = new(MetadataCopies)
	_ **metadata.Image   = &new(Moment).Image
	_ *scheduler.Instant = &new(Moment).At
	_ *int64             = &new(Moment).UnixMilli
	_ *uint64            = &new(Moment).ClockSets
	_ *uint64            = &new(Observation).Seq
	_ *uint64            = &new(Observation).Cause
	_ *scheduler.Instant = &new(Observation).T
	_ *int32             = &new(Observation).Node
	_ **event.Event      = &new(Observation).Event
	_ *int16             = &new(Producer).Acks
	_ *bool              = &new(Producer).Idempotent
	_ *Topic             = &new(Promises).Default
	_ *map[string]Topic  = &new(Promises).Topics
	_ *[]int32           = &new(Promises).Voters
	_ *bool              = &new(Promises).Unbounded
	_ *time.Duration     = &new(Promises).ProducerExpiry
	_ *time.Duration     = &new(Promises).ClockAhead
	_ *Excuse            = &new(Promises).Strict
	_ *[]event.Partition = &new(Promises).Unclean
	_ *bool              = &new(Promises).KafkaRule
	_ *time.Duration     = &new(Promises).RecoveryTimeout
	_ *int64             = &new(Promises).TruncatedMaxBytes
	_ interface {
		Judge(*metadata.Image) (wrong string)
	} = new(Rebalance)
	_ *func(broker int32) string   = &new(Rebalance).RackOf
	_ *map[event.Partition][]int32 = &new(Rebalance).Before
	_ *map[string]string           = &new(Rebalance).Throttles
	_ *[]int32                     = &new(Rebalance).Emptied
	_ *string                      = &new(Rebalance).Topic
	_ *int                         = &new(Rebalance).Factor
	_ interface {
		Wrote(int, int64, Letter, scheduler.Instant) []Violation
		Unwritten(int, int64, int64) int64
		Follow(string, bool)
		Delivered(string, int32, int, int64, int16, scheduler.Instant, scheduler.Instant) []Violation
		Unheard(int, scheduler.Instant)
		Said(int, int64, Acknowledgement)
		Refused(int, int64, Acknowledgement)
		Acknowledged(string, int, int64, Acknowledgement, scheduler.Instant, scheduler.Instant) []Violation
		Missing(int, int64, int64) int64
		IsLost(int, int64) bool
		IsExcused(int) bool
	} = new(Shares)
	_ interface {
		Denied(string, string, scheduler.Instant)
		Check(*metadata.Image, scheduler.Instant) *Violation
		Wrong(string, string, scheduler.Instant) *Violation
	} = new(Start)
	_ interface {
		TakenBack(int64)
		Seen(Moment) TokenSight
		JudgeLogin(TokenSight, TokenSight, bool) string
		JudgeNew(*kmsg.CreateDelegationTokenResponse, int64) string
		JudgeRemoval(string, []TokenSight) string
		JudgeChange(string, []TokenSight, []TokenSight, int64) string
	} = new(Token)
	_ *string            = &new(Token).ID
	_ *[]byte            = &new(Token).HMAC
	_ *string            = &new(Token).Owner
	_ *string            = &new(Token).Requester
	_ *[]string          = &new(Token).Renewers
	_ *int64             = &new(Token).Most
	_ *int               = &new(Topic).RF
	_ *int               = &new(Topic).MinISR
	_ *bool              = &new(Topic).Unclean
	_ *bool              = &new(Topic).FlushEveryAppend
	_ *int64             = &new(Topic).RetentionMs
	_ *int64             = &new(Topic).RetentionBytes
	_ *bool              = &new(Topic).Compact
	_ *int64             = &new(Topic).DeleteRetentionMs
	_ *scheduler.Instant = &new(Unseen).T
	_ *int64             = &new(Unseen).Records
	_ interface {
		Error() string
	} = new(Violation)
	_ *string            = &new(Violation).Promise
	_ *string            = &new(Violation).Checker
	_ *string            = &new(Violation).Anomaly
	_ *string            = &new(Violation).Text
	_ *uint64            = &new(Violation).Seq
	_ *scheduler.Instant = &new(Violation).T
	_ *string            = &new(Violation).FirstCause
	_ Inspector          = interface {
		Nodes() []int32
		Image(node int32) *metadata.Image
		ControllerImage(node int32) *metadata.Image
		Replica(node int32, p event.Partition) Replica
		Voters(node int32) []int32
		Files(node int32, topicID [16]byte, dir string) []string
		File(node int32, topicID [16]byte, name string) []byte
		UnixMilli(node int32) int64
		Durable(node int32, topicID [16]byte, name string) []byte
	}(nil)
	_ Replica = interface {
		TopicID() [16]byte
		LogStartOffset() int64
		HighWatermark() int64
		LogEndOffset() int64
		Epochs() []storage.EpochEntry
		Producers() []storage.ProducerState
		LastStableOffset() int64
		IsRebuilding() bool
		IsTruncating() bool
		IsMoving() bool
	}(nil)
)

func TestReleasedConstantsKeepTheirValues(t *testing.T) {
	excuses := []Excuse{
		UncleanElection, EligibleDiedAlone, EligibleDied, PowerLost, DisksLost, Retained,
		Compacted, AcksNone, AcksLeader, EpochForgotten, LateRequest, RecordsLost, OffsetsLost,
		DecisionsLost, TransactionHangs, MemberMisled, ProducerUnknown, BatchRepeated,
		ProducerCompacted, TransactionCutOff, TransactionCompacted, LetterRepeated, LettersLost,
		LeaderDeposed, KafkaElection, ReplicaAbsent, LogsDiverged, MetadataForked,
	}
	names := strings.Fields(`
		unclean-election eligible-died-alone eligible-died power-lost disks-lost retention
		compaction acks-0 acks-1 epoch-forgotten late-request records-lost offsets-lost
		decisions-lost transaction-hangs member-misled producer-unknown batch-repeated
		producer-compacted transaction-cut-off transaction-compacted letter-repeated
		letters-lost leader-deposed kafka-election replica-absent logs-diverged metadata-forked`)
	for i, x := range excuses {
		if int(x) != i+1 || x.String() != names[i] {
			t.Errorf("%s has the number %d and the name %s", names[i], x, x)
		}
	}
	got := fmt.Sprint(Open, Committed, Aborted, Undecided, Unknown, Acknowledged, Refused,
		Accepted, Rejected, GaveBack)
	if want := "0 1 2 3 0 1 2 0 1 2"; got != want || int(NumExcuses) != int(judge.NumExcuses) {
		t.Errorf("outcomes, fates and acknowledgements are %s; there are %d excuses", got, NumExcuses)
	}
}
