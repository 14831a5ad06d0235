package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// Kind is a kind of fault.
type Kind uint8

// The kinds. What each does stands in its row.
const (
	Delay Kind = iota
	Reset
	PartitionOne
	PartitionTwo
	Isolate
	IsolateNodes
	Split
	Bridge
	HalfOpen
	SlowLink
	Clog
	Kill
	PowerLoss
	Blackout
	RenameNotDurable
	WipedDisk
	BitRot
	MisdirectedWrite
	Pause
	CleanRestart
	RollingRestart
	RestartStorm
	SlowDisk
	FrozenDisk
	FailingDisk
	FullDisk
	ClockOffset
	ClockDrift
	ClockJump
	ClockFreeze
	Reassign
	ElectLeader
	AlterConfig
	AddPartitions
	RecreateTopic
	UpdateFeatures
	UnregisterBroker
	AddVoter
	RemoveVoter
	MoveLogDir
	MissingVolume
	SwappedVolumes
	DiskStaysFull
	DamagedMetadata
	UpgradeCluster
	CreateWhileStopped
	UseNewTopics
	FewFiles
	HangingFollower
	ThrottledReassign
	OutageAndDisk
	ReplacedDisk
	ReplacedMajority
	LostMajority
	NeedlessRecover
	NewAddresses
	GrowQuorum
	LostPartitionLog
	Restore
	Resize
	RejectingFirewall
	ResettingProxy
	OverloadedBroker
	Rebalance
	StoreDown
	StoreHangs
	StoreTimesOut
	StoreWritesLate
	StoreThrottles
	StoreCutsBody
	StoreFlipsBits
	StoreSlow
	EnableTiering
	DisableCopy
	DisableTiering
	AlterRetention
	CorruptSegment
	HoldMessage
	LoseMessage
	CorruptObjects
	RemoveObjects
	ArchiveObjects
	StoreUnmounted
	StoreTrickles
	DamagedFile
	ClonedVoter
	DropLargeFrames
	LossyLink
	DelayedLink
	ClonedCluster
	Standby
	NumKinds
)

// ElectAnother is the size of an ElectLeader that moves a leader though the preferred one cannot lead.
const ElectAnother int64 = 2

// checkTarget refuses a target that the kind of fault cannot strike.
func (k Kind) checkTarget(target string, o *Options) error {
	if k.Has(FailsStore) && target == AllBrokers {
		return nil
	}
	if err := checkPlace(target, o); err != nil {
		return err
	}
	p := ParsePlace(target)
	switch {
	case k.IsVoters() || k.Row().On == Cluster:
	case k.IsOperators() && p.Partition.Topic == "":
		return fmt.Errorf("it needs a partition, as in leader:t0/0, not %s", target)
	case k == Kill && o.IsMember(target):
	case k.Row().On != Hosts && p.Role == "" && slices.Contains(clientNames(o), p.Host):
		return fmt.Errorf("it applies to nodes, not to the client %s", target)
	}
	return nil
}

// Fault is one trouble of a schedule. Its luck depends on its label alone: taking another fault
// away does not change it.
type Fault struct {
	Label  string // kind and number
	Kind   Kind
	At     time.Duration // since the faults' phase began
	On     string        // an event's name: the fault waits from At on for such an event on the node that Target means, or on that of "name@place"; "name/note" is one with that note
	Series string        // of those of one name, the next waits for its event when the one before has begun
	Delay  time.Duration // from that event to the fault
	For    time.Duration
	Ended  time.Duration // its length if an operator ended it before For was over; else 0
	Target string        // see place
	Peer   string        // the same, if the kind has two hosts
	Size   int64

	// Permanent: the fault never ends, and the final checks apply to the other nodes. For is 0.
	Permanent bool
	// Side of a ThrottledReassign: only the "leader" or the "follower" throttles. Empty: both do.
	// Side of a Split: the nodes and clients on one side, "n1,p0,c0"; see Sides.
	Side string

	// Message names the message of a HoldMessage or a LoseMessage; see MessageName. Empty: any.
	Message string
	// Nth is which of those messages the fault takes, or else which of the events of On. 0 means 1.
	Nth int
	// Until is an event, as in On, that ends the fault. For is its longest time then, unless it is 0.
	// Without a place, the event must happen on the host that the fault has struck.
	Until string
	// Image is which of simdisk's CrashImages a PowerLoss leaves, from 1. 0: Size decides.
	Image int
	// Every repeats the fault at this interval, from At until the main phase ends. 0: it comes once.
	Every time.Duration
	// State, File and Damage of a DamagedFile; see NodeStates and Damages. Empty: it is drawn.
	// The file may be AnySegment.
	State, File, Damage string
	// Rack is where a Standby is. Such a standby runs as in production, and its takeover is
	// measured. Empty: it is next to the source, has a drawn pace and shape, and suffers faults.
	Rack string
}

// Check finds what no run could do.
func (f *Fault) Check(o *Options) error {
	if f.Kind >= NumKinds {
		return fmt.Errorf("it has no kind")
	}
	if err := f.Kind.checkTarget(f.Target, o); err != nil {
		return err
	}
	if f.Kind.HasPeer() {
		if f.Peer == "" {
			return fmt.Errorf("%s needs a peer", f.Kind)
		}
		if err := checkPlace(f.Peer, o); err != nil {
			return err
		}
	}
	err := cmp.Or(f.checkTrigger(o), f.checkEvent(f.Until, o), f.checkMessage(), f.checkDamage(),
		f.checkRack(o))
	if err != nil {
		return err
	}
	switch {
	case f.At < 0 || f.For < 0 || f.Delay < 0 || f.Ended < 0:
		return fmt.Errorf("negative time")
	case f.Size < 0 && !f.Kind.Has(BendsClock):
		return fmt.Errorf("negative size")
	case f.Size == 0 && usualSizes[f.Kind] > 0:
		return fmt.Errorf("%s needs a size: %s, as in size=%d", f.Kind, f.Kind.Row().Size,
			usualSizes[f.Kind])
	case f.Kind == LossyLink && f.Size > 100:
		return fmt.Errorf("size=%d is a percentage, and must be at most 100", f.Size)
	case f.Kind == ClockDrift && f.Size < -1_000_000:
		return fmt.Errorf("a clock that drifts by %d parts per million runs backwards", f.Size)
	case f.Ended > 0 && !o.Live.On():
		return fmt.Errorf("it was ended early, which happens only in a cluster with live clients")
	case f.Delay > 0 && f.On == "":
		return fmt.Errorf("a delay needs an event to count from")
	case f.Nth < 0 || f.Nth > 0 && f.On == "" && !f.Kind.TakesMessage():
		return fmt.Errorf("nth=%d needs an event or a message to count, and counts from 1", f.Nth)
	case f.Until != "" && f.Permanent:
		return fmt.Errorf("until= cannot end a permanent fault")
	case f.Until != "" && f.For == 0 && o.Live.On(): // an operator can heal only a fault with an end
		return fmt.Errorf("until= needs for= in a cluster with live clients")
	case f.Every != 0 && f.Every < 10*time.Millisecond:
		return fmt.Errorf("every=%s must be at least 10ms", f.Every)
	case f.Every > 0 && (f.Permanent || o.Live.On()):
		return fmt.Errorf("every= cannot repeat a permanent fault, or one in a cluster with live clients")
	case f.Kind.TakesMessage():
	case f.Peer == "any" || f.Target == "any" && f.On == "":
		return fmt.Errorf("the target is any host of an event, but no event is specified")
	}
	return nil
}

// Trigger is the event that the fault follows, the note that it must have if not empty, and the
// host that it happens on.
func (f *Fault) Trigger() (kind event.Kind, note, where string, ok bool) {
	return ParseEvent(f.On, f.Target)
}

// ParseEvent reads "name/note@place". The note is optional, and the place defaults to usual.
func ParseEvent(text, usual string) (kind event.Kind, note, where string, ok bool) {
	name, where, has := strings.Cut(text, "@")
	if !has {
		where = usual
	}
	name, note, _ = strings.Cut(name, "/")
	kind, ok = event.ParseKind(name)
	return kind, note, where, ok
}

func (f *Fault) checkEvent(text string, o *Options) error {
	if text == "" {
		return nil
	}
	_, _, where, ok := ParseEvent(text, f.Target)
	if !ok {
		return fmt.Errorf("no event %q%s", text, similarEvents(text))
	}
	return checkPlace(where, o)
}

// similarEvents names the events that begin like a mistyped one.
func similarEvents(text string) string {
	var names []string
	for k := 1; k < event.NumKinds; k++ {
		if name := event.Kind(k).String(); strings.HasPrefix(name, text[:min(len(text), 4)]) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "; the trace of replay shows the names of events"
	}
	return "; similar events: " + strings.Join(names, ", ")
}
