// Package check starts the checkers of a simulated run.
//
// State sees every event of every node, and looks into nodes and disks through an Inspector.
// History, Groups and Shares see what clients saw. None of them has an effect on the run. This
// package only connects them: the model is in sim/internal/logmodel, each family of checkers is a
// package in sim/internal/checkers, and their ledger is in sim/internal/judge.
//
// A new family needs a place in sim/rooms_test.go. It starts in state.go, or in sim/run/builtin.go
// if it needs the run's clients or faults. A checker's test builds a history step by step: it
// starts from cluster(t, safe), and ends in f.fires or f.silent.
package check

import (
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/checkers/admin"
	"github.com/lockstep/lockstep/sim/internal/checkers/backup"
	"github.com/lockstep/lockstep/sim/internal/checkers/coordinators"
	"github.com/lockstep/lockstep/sim/internal/checkers/derived"
	"github.com/lockstep/lockstep/sim/internal/checkers/groups"
	"github.com/lockstep/lockstep/sim/internal/checkers/history"
	"github.com/lockstep/lockstep/sim/internal/checkers/localstorage"
	"github.com/lockstep/lockstep/sim/internal/checkers/quorum"
	"github.com/lockstep/lockstep/sim/internal/checkers/responses"
	"github.com/lockstep/lockstep/sim/internal/checkers/shares"
	"github.com/lockstep/lockstep/sim/internal/checkers/tiered"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// Violation is a broken promise.
type Violation = judge.Violation

// Reporter takes what clients and faults have noticed in a run.
type Reporter interface {
	// Violate says that a promise was broken just now, which ends the run.
	Violate(promise, checker, text, cause string)
	Report(v Violation)
	// Note says what happened, for the trace.
	Note(node int32, kind, note string)
}

// Seconds is an instant for people, to the millisecond.
func Seconds(t scheduler.Instant) string { return judge.Seconds(t) }

// Inspector is how checkers look into the cluster.
type Inspector = inspect.Inspector

// Observation is an event, with when, where and why.
type Observation = inspect.Observation

// Replica is what checkers ask of an open log.
type Replica = inspect.Replica

// Loss counts records that were lost as the configuration allows.
type Loss = logmodel.Loss

// Outcome is how a transaction ended, as its producer or a log knows it.
type Outcome = logmodel.Outcome

// Promises is the configuration a run is judged by.
type Promises = logmodel.Promises

// Topic is what a topic's configuration promises.
type Topic = logmodel.Topic

// Moment is what a node knows at one time.
type Moment = admin.Moment

// Rebalance compares the metadata after `lockstepd rebalance` or `lockstepd decommission` with the
// metadata before, and with the command's goal.
type Rebalance = admin.Rebalance

// Token is a delegation token as a client was given it (KIP-48).
type Token = admin.Token

// TokenSight is what a node knew of a token at one moment.
type TokenSight = admin.TokenSight

// Backup is what the source had while one backup was made.
type Backup = backup.Backup

// Backups checks the backups of one run.
type Backups = backup.Backups

// GroupResponse is a successful response of a group's coordinator.
type GroupResponse = coordinators.GroupResponse

// Derived compares the state that nodes derive from their logs with independent rebuilds.
type Derived = derived.Derived

// Commit names a commit of one partition.
type Commit = groups.Commit

// Fate is what a member knows of a commit.
type Fate = groups.Fate

// GroupKind is what a group's members are like.
type GroupKind = groups.GroupKind

// Groups is what the members of all groups saw.
type Groups = groups.Groups

// Counts are the sizes of a history.
type Counts = history.Counts

// History is what the clients of a run saw, as columns.
type History = history.History

// Producer is how a producer produces.
type Producer = history.Producer

// Unseen is how many acknowledged records no consumer had read at an instant.
type Unseen = history.Unseen

// Deletion is a DeleteRecords request for one partition, with the logs as they were when the client
// sent it.
type Deletion = localstorage.Deletion

// MetadataCopies checks I22.
type MetadataCopies = quorum.MetadataCopies

// Listed is the answer; -1 where there is none.
type Listed = responses.Listed

// Question is a ListOffsets under way, with the leader's log as it was when that was sent.
type Question = responses.Question

// Start checks the responses of one incarnation of a node.
type Start = responses.Start

// Acknowledgement is what a member said of a record.
type Acknowledgement = shares.Acknowledgement

// Lock is a share group member's lock on some records.
type Lock = shares.Lock

// Letter is a record of the dead-letter topic.
type Letter = shares.Letter

// Shares is what the members of a share group saw.
type Shares = shares.Shares

// Fetch is one partition of a Fetch request under way.
type Fetch = tiered.Fetch

// The outcomes of a transaction.
const (
	Open      = logmodel.Open
	Committed = logmodel.Committed
	Aborted   = logmodel.Aborted
	Undecided = logmodel.Undecided
)

// The fates of an offset commit.
const (
	Unknown      = groups.Unknown
	Acknowledged = groups.Acknowledged
	Refused      = groups.Refused
)

// The acknowledgements of a share group's member.
const (
	Accepted = shares.Accepted
	Rejected = shares.Rejected
	GaveBack = shares.GaveBack
)

// The timestamps of ListOffsets that name no time.
const (
	Latest                = responses.Latest
	Earliest              = responses.Earliest
	MaxTimestamp          = responses.MaxTimestamp
	EarliestLocal         = responses.EarliestLocal
	LatestTiered          = responses.LatestTiered
	EarliestPendingUpload = responses.EarliestPendingUpload
)

// UpToHighWatermark is the offset with which DeleteRecords deletes all committed records.
const UpToHighWatermark = logmodel.UpToHighWatermark
