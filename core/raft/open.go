package raft

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk"
)

// Open reads what a node knew: its newest snapshot, its quorum-state and its log, which is
// recovered and synced. done gets a node that waits for Start. For a corrupt quorum-state, log or
// snapshot, see discard.go.
func Open(e *env.Env, cfg Config, peers *wire.Peers, l Listener, done func(*Node, error)) {
	lanes := newLanes(e, cfg.ClusterID, peers)
	lanes.fetches.SetOptions(wire.LaneOptions{Patience: cfg.FetchPatience, IsPrompt: true})
	open(e, cfg, lanes, l, done)
}

func open(e *env.Env, cfg Config, peers sender, l Listener, done func(*Node, error)) {
	o := &opening{env: e, cfg: cfg.withDefaults(), done: done}
	o.then = func(log *storage.Log) {
		o.log = log
		if err := o.checkLastEpoch(); err != nil {
			o.reject(err)
			return
		}
		n := newNode(e, o.cfg, peers, l, log, &quorumStateFile{e.Disk, quorumStateName}, o.election)
		n.written = o.fileVersion
		log.OnFailure(func(err error) { n.step(func() { n.fail(err) }) })
		log.OnCorruption(func(int) { n.step(n.onCorruptLog) })
		run := &epochRun{last: o.found.id.Epoch, isChecked: hasOtherVoters(&o.cfg, o.votersThen)}
		n.load(o.found, run, o.checkLog(func() { o.compare(n) }))
	}
	o.snapshotRead = o.readElection
	e.Disk.Mkdir(metadataDir, o.check(func() { e.Disk.SyncDir(".", o.check(o.list)) }))
}

const quorumStateName = metadataDir + "/quorum-state"

// opening is an Open under way.
type opening struct {
	env          *env.Env
	cfg          Config
	done         func(*Node, error)
	snapshotRead func()
	then         func(*storage.Log)
	election     electionState
	fileVersion  int16 // of quorum-state; none: there is none
	found        snapshotFile
	committed    int64 // what its file says
	votersThen   []int32
	known        SnapshotID // see committedMark

	log                      *storage.Log // nil unless it is open
	corruption               error        // of the snapshot, or a gap after it
	badElection              error        // of the content of quorum-state
	hasRetried, hasDiscarded bool
}

// snapshotFile is a snapshot that was read, or the bootstrap snapshot, which ends at 0: who was to vote when the directory was
// formatted. It is nobody else's to fetch.
type snapshotFile struct {
	id       SnapshotID
	size     int64
	records  [][]byte
	controls controls
}

// check makes next the continuation of something that may fail.
func (o *opening) check(next func()) func(error) {
	return func(err error) {
		if err != nil {
			o.done(nil, fmt.Errorf("raft: open: %w", err))
			return
		}
		next()
	}
}

// list finds the newest snapshot, and the others: a file has its name only when it is complete.
func (o *opening) list() {
	o.env.Disk.List(metadataDir, func(names []string, err error) {
		o.check(func() {
			var stale []string
			newest := ""
			for _, name := range names { // sorted, and so by offset
				_, isSnapshot := parseSnapshotName(name)
				switch {
				case isSnapshot && newest != "":
					stale, newest = append(stale, newest), name
				case isSnapshot:
					newest = name
				case strings.HasSuffix(name, checkpointSuffix+partSuffix):
					stale = append(stale, name)
				}
			}
			o.readSnapshot(newest, func(err error) {
				if err == nil {
					err = findGap(names, o.found.id)
				}
				if o.corruption = err; isCorrupt(err) {
					o.snapshotRead() // an older snapshot may be all that is left
					return
				}
				o.check(func() { o.remove(stale) })(err)
			})
		})(err)
	})
}

func (o *opening) remove(stale []string) {
	if len(stale) == 0 {
		o.snapshotRead()
		return
	}
	o.env.Disk.Remove(metadataDir+"/"+stale[0], func(err error) {
		o.check(func() { o.remove(stale[1:]) })(ignoreAbsent(err))
	})
}

// readSnapshot sets found, which is zero without a valid snapshot.
func (o *opening) readSnapshot(name string, done func(error)) {
	id, exists := parseSnapshotName(name)
	if o.found = (snapshotFile{}); !exists {
		done(nil)
		return
	}
	storage.ReadFile(o.env.Disk, metadataDir+"/"+name, func(b []byte, err error) {
		var s snapshotFile
		if err == nil {
			s, err = readSnapshot(id, b, o.cfg.ListenerName)
		}
		if err != nil {
			done(fmt.Errorf("%s: %w", name, err))
			return
		}
		o.found = s
		done(nil)
	})
}

func (o *opening) readElection() {
	storage.ReadFile(o.env.Disk, quorumStateName, func(b []byte, err error) {
		o.election, o.fileVersion = electionState{leader: none, voted: none}, -1
		switch {
		case errors.Is(err, disk.ErrNotExist):
			err = nil // a node that never took part, or has forgotten that it did
			o.election.memory = o.firstMemory()
		case err == nil:
			o.election, err = parseQuorumState(b)
			o.fileVersion = quorumStateVersion(b)
			o.election = afterVoterChange(o.election, StaticVoters(b), o.cfg)
		}
		if o.badElection = nil; errors.Is(err, ErrQuorumState) {
			o.badElection, err = err, nil
		}
		o.check(o.readCommitted)(withVotesAdvice(err))
	})
}

// firstMemory is that of a node without quorum-state. The snapshot that a directory is formatted with is no other's.
func (o *opening) firstMemory() memory {
	switch {
	case !o.cfg.CanBecomeVoter:
		return remembers // it promises nothing
	case o.found.size > 0 && o.found.id == SnapshotID{}:
		return formatted
	default:
		return forgotten
	}
}

func (o *opening) openLog() {
	if o.badElection != nil {
		o.check(o.openLog)(o.forgetElection())
		return
	}
	if o.corruption != nil {
		o.reject(o.corruption)
		return
	}
	storage.Open(o.env, storage.OpenOptions{Dir: metadataDir, Partition: event.MetadataPartition, TopicID: metadataTopicID,
		Config: o.cfg.LogConfig, LogStartOffset: o.found.id.EndOffset, AnyBatch: true}, func(log *storage.Log, err error) {
		o.checkLog(func() { o.then(log) })(err)
	})
}

func newNode(e *env.Env, cfg Config, peers sender, l Listener, log metadataLog, store quorumStateStore, election electionState) *Node {
	n := &Node{env: e, cfg: cfg, peers: peers, listener: l, rand: e.Rand("raft election"), history: history{static: cfg.Voters},
		log: log, store: store, election: election, durable: election, busy: true}
	n.fetcher = fetcher{n: n, leaderHW: -1, next: int(n.rand.Uint64N(uint64(max(1, len(cfg.Voters)))))}
	if l, ok := peers.(lanes); ok && cfg.FastFailover {
		n.refusals = l.fetches
	}
	n.process = n.ownProcess()
	n.fetcher.proceedFunc = n.fetcher.proceed
	n.feed = feed{n: n, leader: none}
	n.joiner.n, n.waiting.stranger = n, none
	n.probation.n, n.committed.n = n, n
	n.scrubber = scrubber{n: n, began: e.Loop.Now()}
	n.declareTasks()
	n.voters = n.history.lastVoters()
	n.isVoter = isVoter(n.voters, n.cfg.key())
	return n
}

// load brings the log in line with the snapshot and syncs what recovery found: a process that was
// only killed finds bytes that a power loss could still take.
func (n *Node) load(s snapshotFile, run *epochRun, done func(error)) {
	id := s.id
	n.snapshots.latest, n.snapshots.size = id, s.size
	if id == (SnapshotID{}) {
		n.bootstrap = s.records
	}
	// A segment of another partition, which recovery has removed, can leave its epoch behind. The
	// log would then reject the leader's next batch for ever.
	hasStrayEpoch := n.log.LogEndOffset() == id.EndOffset && n.log.LatestEpoch() > id.Epoch
	if hasStrayEpoch || n.isReplacedBy(id) { // or it stopped between the two halves of install
		n.log.TruncateFullyAndStartAt(id.EndOffset, func(err error) {
			if err != nil {
				done(err)
				return
			}
			n.load(s, run, done)
		})
		return
	}
	n.log.AdvanceLogStart(id.EndOffset)
	end := n.log.LogEndOffset()
	n.log.Flush(func(err error) {
		n.synced = end
		n.catchUpEpoch()
		if id.EndOffset > 0 {
			n.deliverSnapshot(id, s.records)
		}
		n.history.reset(s.controls, id.EndOffset)
		if err != nil {
			done(err)
			return
		}
		n.readLog(id.EndOffset, run, done)
	})
}

// readLog finds the control records from offset on, before anything else happens.
//
// It reads the log of static voters, too: quorum-state does not say for sure that they are in it by now (KIP-853).
//
// Example 1: a follower has written the record that brings the voters into the log, and its process is killed before quorum-state is of version 1.
// It fetches from its log end from then on, and never sees that record again.
func (n *Node) readLog(offset int64, run *epochRun, done func(error)) {
	if offset >= n.log.LogEndOffset() {
		n.adoptVoters()
		done(nil)
		return
	}
	onRead := func(slice storage.Slice, err error) {
		if err != nil {
			done(err)
			return
		}
		slice.Gather(func(b []byte, err error) {
			slice.Release()
			whole, next := committed(validPrefix(b, offset), n.log.LogEndOffset())
			if err == nil && (next <= offset || n.isForeign(whole)) {
				err = errInvalidAt(offset)
			}
			if err == nil {
				err = run.add(whole)
			}
			var f found
			if err == nil {
				f, err = findControls(whole, n.cfg.ListenerName)
			}
			if err != nil {
				done(err)
				return
			}
			n.history.add(f)
			n.feed.keep(whole)
			n.readLog(next, run, done)
		})
	}
	slice, err := n.log.Read(storage.ReadRequest{Offset: offset, MaxBytes: n.readBytes(), UpTo: n.log.LogEndOffset(), MinOneBatch: true}, onRead)
	if err != storage.ErrPending {
		onRead(slice, err)
	}
}

// isReplacedBy reports whether the log as it was found does not reach the snapshot, so that what it has need not be on the way there: it may
// be longer, with records of a leader that was deposed, and then what it has from the snapshot's end on does not continue it. One
// without records says nothing.
func (n *Node) isReplacedBy(id SnapshotID) bool {
	last := n.log.LatestEpoch()
	return id.EndOffset > n.log.LogEndOffset() || last >= 0 && last < id.Epoch
}

// catchUpEpoch covers a lost quorum-state file: the log's last epoch has been.
func (n *Node) catchUpEpoch() {
	if last := n.epochBefore(n.synced); last > n.election.epoch {
		n.election = electionState{epoch: last, leader: none, voted: none, memory: n.election.memory}
	}
}
