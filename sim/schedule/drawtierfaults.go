package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// AllBrokers is the target of a fault of the store that affects every broker.
const AllBrokers = "all"

// The sizes of a StoreDown.
const (
	StoreUnavailable int64 = iota
	StoreRejects
	StoreSilent
	numStoreOutages
)

// The sizes of an AlterRetention.
const (
	ShorterRetention int64 = iota
	SmallerRetention
	EndlessRetention
	LongerLocalRetention
	numRetentionChanges
)

// tierStory draws faults around one tiered partition. They begin at the time at, or after it.
type tierStory struct {
	*rand.Rand
	o         *Options
	topic     *TopicOptions
	partition event.Partition
	at        time.Duration
	length    time.Duration // long enough for a segment to roll, be copied and leave the disk
}

// tierStories are the ways in which tiered seeds are disturbed, the likelier ones more than once.
func tierStories() []func(*tierStory) []Fault {
	return []func(*tierStory) []Fault{
		(*tierStory).storeFails, (*tierStory).storeFails, (*tierStory).storeFails,
		(*tierStory).deposedLeaderWrites, (*tierStory).leaderMoves, (*tierStory).leaderMoves,
		(*tierStory).followerBootstraps, (*tierStory).followerBootstraps,
		(*tierStory).crashAtEvent, (*tierStory).crashAtEvent, (*tierStory).operatorAlters,
		(*tierStory).topicIsRecreated, (*tierStory).metadataLeaderFails,
		(*tierStory).lineageIsLost, (*tierStory).logMoves,
	}
}

// drawTierFaults adds up to six stories to a tiered seed. Most are about the first tiered topic.
func (s *Schedule) drawTierFaults() {
	o := &s.Options
	var tiered []*TopicOptions
	for i := range o.Topics {
		if o.Topics[i].SegmentTime > 0 {
			tiered = append(tiered, &o.Topics[i])
		}
	}
	end := min(o.For, max(DrawOptions(s.Seed).For, o.For/2)) // an extra fault may need the rest
	for i := range pick(virtual.Rand(s.Seed, "faults/tier"), 0, 2, 3, 3, 4, 4, 5, 6) {
		r := virtual.Rand(s.Seed, "fault/tier/"+strconv.Itoa(i))
		x := &tierStory{Rand: r, o: o, topic: pick(r, tiered[0], pick(r, tiered...))}
		x.partition = firstPartition(x.topic)
		x.partition.Index = int32(pick(r, 0, r.IntN(x.topic.Partitions)))
		x.at = span{end / 8, end * 6 / 10}.draw(r)
		x.length = min(x.topic.SegmentTime+span{time.Second, 3 * time.Second}.draw(r), end/3)
		for j, f := range pick(r, tierStories()...)(x) {
			f.Label = fmt.Sprintf("%s/t%d.%d", f.Kind, i, j)
			f.At, f.For = f.At.Truncate(10*time.Microsecond), f.For.Truncate(10*time.Microsecond)
			s.Faults = append(s.Faults, f)
		}
	}
}

func firstPartition(t *TopicOptions) event.Partition { return event.Partition{Topic: t.Name} }

// drawStoreFault draws the kind, target and size of a fault of the store.
func drawStoreFault(r *rand.Rand, p event.Partition) Fault {
	f := Fault{
		Kind: pick(r, StoreDown, StoreDown, StoreHangs, StoreTimesOut, StoreWritesLate,
			StoreWritesLate, StoreThrottles, StoreCutsBody, StoreFlipsBits, StoreSlow,
			CorruptObjects, RemoveObjects, ArchiveObjects),
		Target: pick(r, AllBrokers, AllBrokers, of(RoleLeader, p)),
	}
	f.Size = drawSize(r, f.Kind, nil)
	return f
}

func (x *tierStory) leader() string { return of(RoleLeader, x.partition) }

func (x *tierStory) fault(k Kind, target string, at, length time.Duration) Fault {
	return Fault{Kind: k, Target: target, At: x.at + at, For: length}
}

// elect has another replica lead the partition.
func (x *tierStory) elect(at time.Duration) Fault {
	f := x.fault(ElectLeader, x.leader(), at, time.Second)
	f.Size = ElectAnother
	return f
}

func (x *tierStory) storeFails() []Fault {
	f := drawStoreFault(x.Rand, x.partition)
	f.At, f.For = x.at, pick(x.Rand, x.length/4, x.length, 2*x.length)
	return []Fault{f}
}

// deposedLeaderWrites slows or hangs the leader's uploads, and takes the leadership away during
// one. A leader that is cut off only from the controller can still write its metadata records.
func (x *tierStory) deposedLeaderWrites() []Fault {
	store := x.fault(pick(x.Rand, StoreSlow, StoreWritesLate, StoreTimesOut), x.leader(), 0, x.length)
	if store.Kind == StoreSlow {
		store.Size = x.o.Tier.Timeout.Milliseconds() / 2
	}
	during := min(x.topic.SegmentTime, x.length/2) + drawUpTo(x.Rand, x.length/2)
	depose := x.fault(pick(x.Rand, Pause, IsolateNodes, PartitionTwo, Kill), x.leader(), during,
		min(x.o.Cluster.Session, x.o.For/3)+x.length/2)
	if depose.Kind == PartitionTwo {
		depose.Peer = RoleController
	}
	return []Fault{store, pick(x.Rand, depose, depose, x.elect(during))}
}

// leaderMoves gives segments several epochs, and has several brokers copy overlapping segments.
func (x *tierStory) leaderMoves() (faults []Fault) {
	for at, n := time.Duration(0), 1+x.IntN(4); len(faults) < n; {
		faults = append(faults, x.elect(at))
		at += time.Second + drawUpTo(x.Rand, x.topic.SegmentTime)
	}
	return faults
}

// followerBootstraps leaves a replica behind the leader's local start. It may lead afterwards.
func (x *tierStory) followerBootstraps() []Fault {
	f := x.fault(pick(x.Rand, CleanRestart, CleanRestart, WipedDisk, Reassign),
		of(RoleFollower, x.partition), 0, x.length)
	switch {
	case x.topic.RF == 1 || f.Kind == Reassign && x.topic.RF < x.o.Cluster.Brokers:
		f.Kind, f.Target, f.Size = Reassign, x.leader(), 2*x.Int64N(WaysToReassign/2)
	case f.Kind == Reassign || f.Kind == WipedDisk && x.o.Cluster.Combined:
		f.Kind = CleanRestart
	}
	crash := x.crash(RoleAny, event.RemoteStateRestored)
	return []Fault{f, pick(x.Rand, crash, x.elect(x.length+time.Second), x.elect(2*x.length))}
}

// crash restarts a node shortly after its event.
func (x *tierStory) crash(target string, on event.Kind) Fault {
	f := x.fault(pick(x.Rand, Kill, PowerLoss, PowerLoss, CleanRestart), target, 0,
		pickMillis(x.Rand, 20, 200, 1000))
	f.On, f.Delay = on.String(), drawUpTo(x.Rand, pickMillis(x.Rand, 1, 10, 200))
	if f.Kind == PowerLoss {
		f.Size = x.Int64N(2)
	}
	return f
}

// crashAtEvent ends a node, or all nodes, between two steps of a copy or a deletion.
func (x *tierStory) crashAtEvent() []Fault {
	f := x.crash(x.leader(), pick(x.Rand, event.RemoteCopyFinished, event.LocalStartMoved,
		event.LogStartMoved, event.RemoteSegmentDeleted, event.RemoteSegmentDeleted))
	if x.IntN(4) == 0 {
		f.Kind, f.Size = Blackout, 1
	}
	return []Fault{f}
}

func (x *tierStory) operatorAlters() []Fault {
	kind := pick(x.Rand, DisableCopy, DisableTiering, DisableTiering, AlterRetention)
	f := x.fault(kind, x.leader(), 0, pick(x.Rand, x.length/4, x.length))
	f.Size = drawSize(x.Rand, f.Kind, nil)
	if f.Kind == DisableTiering && x.topic.RF > 1 && x.IntN(3) > 0 {
		return x.followerLearnsLate(f)
	}
	if f.Kind == DisableTiering {
		return []Fault{x.learnsLate(x.leader()), f}
	}
	return []Fault{f}
}

// learnsLate withholds the next change of the metadata from a broker, while its segments roll and
// leave the disk.
func (x *tierStory) learnsLate(broker string) Fault {
	x.topic.SegmentTime = min(x.topic.SegmentTime, x.o.tierPace()*400*time.Millisecond)
	if x.topic.CopyLag == 0 {
		x.topic.LocalRetention = time.Millisecond
	}
	// The broker must not give up its request: the next response would have all changes.
	late := x.fault(HoldMessage, RoleController, 0, x.o.Cluster.quorumTimeout()*9/10)
	late.Peer, late.Message = broker, metadataFetch+responseSuffix
	late.Nth = 1 + x.IntN(2) // the record, or the high watermark that commits it
	return late
}

// followerLearnsLate disables tiering and enables it at once. A follower gets the first change only
// when it has deleted later records from its disk, and it may lead afterwards.
func (x *tierStory) followerLearnsLate(disable Fault) []Fault {
	late := x.learnsLate(of(RoleFollower, x.partition))
	disable.For = pickMillis(x.Rand, 20, 100)
	return []Fault{late, disable, x.elect(late.For + time.Second)}
}

// topicIsRecreated deletes a tiered topic that has remote segments, in some seeds under a fault.
func (x *tierStory) topicIsRecreated() []Fault {
	f := x.fault(RecreateTopic, x.leader(), 0, 3*x.length)
	f.Size = 1 + x.Int64N(2)
	restart := x.crash(RoleAny, event.RemoteSegmentDeleted)
	restart.At += f.For / time.Duration(2*f.Size)
	return append(pick(x.Rand, nil, []Fault{restart}, x.storeFails()), f)
}

// metadataLeaderFails may also restart the partition's leader, which then cannot load its metadata.
func (x *tierStory) metadataLeaderFails() []Fault {
	p := firstPartition(&x.o.Tier.Log)
	p.Index = int32(x.IntN(x.o.Tier.Log.Partitions))
	kind := pick(x.Rand, Kill, Pause, IsolateNodes, PowerLoss, FrozenDisk)
	f := x.fault(kind, of(RoleLeader, p), 0, pick(x.Rand, x.length/4, x.length))
	restart := x.fault(Kill, x.leader(), 10*time.Millisecond, 20*time.Millisecond)
	return pick(x.Rand, []Fault{f}, []Fault{f, restart})
}

// lineageIsLost has a leader copy records that its only follower lacks, and then has that follower
// elected uncleanly. The topic gets the settings that allow this. In most seeds the new leader
// ignores the store, as in Apache Kafka, so that the store gets two histories of some offsets.
func (x *tierStory) lineageIsLost() []Fault {
	if x.o.Cluster.Brokers < 3 {
		return x.leaderMoves()
	}
	x.topic.RF, x.topic.MinISR, x.topic.Unclean = 2, 1, true
	x.topic.SegmentTime = min(x.topic.SegmentTime, x.o.tierPace()*400*time.Millisecond)
	if x.IntN(4) > 0 && x.o.Property(KeyResumeTimeout) == "" {
		x.o.Properties = append(x.o.Properties, KeyResumeTimeout+"=0")
	}
	x.at /= 3
	away := x.length + x.topic.SegmentTime
	unclean := x.fault(ElectLeader, x.leader(), away, 2*away)
	unclean.Size = 1
	return []Fault{
		x.fault(CleanRestart, of(RoleFollower, x.partition), 0, away),
		x.fault(CleanRestart, x.leader(), away*9/10, 2*away), unclean,
	}
}

// logMoves moves each replica to another log directory.
func (x *tierStory) logMoves() []Fault {
	if x.o.Cluster.LogDirs < 2 {
		return x.storeFails()
	}
	faults := slices.Repeat([]Fault{x.fault(MoveLogDir, x.leader(), 0, x.length)}, x.topic.RF)
	for i := range faults {
		faults[i].Size = int64(i)
	}
	return faults
}

// clonedCluster runs a copy until its brokers have registered and had time to delete. They must
// wait for the sessions of the original's processes, so the cluster needs short ones.
func (d *drawing) clonedCluster(r *rand.Rand) {
	o := &d.Options
	f := Fault{Kind: ClonedCluster, Label: ClonedCluster.String() + "/0", Target: RoleController}
	f.For = o.Cluster.Session + 2*time.Second + 6*o.Tier.Interval
	f.At = span{o.For / 2, o.For}.draw(r).Truncate(time.Millisecond)
	o.For = max(o.For, f.At+f.For)
	d.Faults = append(d.Faults, f)
}

func mayBeCloned(o *Options) bool {
	return o.HasTier() && isBrief(o) && o.Cluster.Session <= 3*time.Second
}

// drawBusyStore gives some tiered seeds a store that works badly for several request timeouts: its
// transfers are slow, or single calls get a 503. A slow transfer may hang at its end.
func (s *Schedule) drawBusyStore() {
	r := virtual.Rand(s.Seed, "faults/tier/busy")
	if r.IntN(4) != 0 {
		return
	}
	end := min(s.Options.For, max(DrawOptions(s.Seed).For, s.Options.For/2))
	at := span{end / 4, end / 2}.draw(r).Truncate(time.Millisecond)
	slow := Fault{Kind: StoreTrickles, Size: drawSize(r, StoreTrickles, nil)}
	throttled := Fault{Kind: StoreThrottles, Size: 10}
	hangs := Fault{Kind: pick(r, StoreHangs, StoreWritesLate), Size: 60}
	for _, f := range pick(r, []Fault{throttled}, []Fault{slow, throttled}, []Fault{slow, hangs}) {
		f.Label, f.Target = f.Kind.String()+"/busy", AllBrokers
		f.At, f.For = at, min(5*s.Options.Tier.Timeout, end/2).Truncate(time.Millisecond)
		s.Faults = append(s.Faults, f)
	}
}
