package sim

import (
	"time"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// What decides a run is data, in the package schedule. Programs find it here, too.
type (
	ClusterOptions     = schedule.ClusterOptions
	ConsumerOptions    = schedule.ConsumerOptions
	Distance           = schedule.Distance
	Fault              = schedule.Fault
	GroupOptions       = schedule.GroupOptions
	Kind               = schedule.Kind
	LineFile           = schedule.LineFile
	Options            = schedule.Options
	Placement          = schedule.Placement
	ProducerOptions    = schedule.ProducerOptions
	Schedule           = schedule.Schedule
	SeedKind           = schedule.SeedKind
	SiteCounts         = schedule.SiteCounts
	TierOptions        = schedule.TierOptions
	TopicTier          = schedule.TopicTier
	TopicOptions       = schedule.TopicOptions
	TransactionOptions = schedule.TransactionOptions
	TxnOptions         = schedule.TxnOptions
	Variant            = schedule.Variant
)

// The kinds of fault.
const (
	Delay              = schedule.Delay
	Reset              = schedule.Reset
	PartitionOne       = schedule.PartitionOne
	PartitionTwo       = schedule.PartitionTwo
	Isolate            = schedule.Isolate
	IsolateNodes       = schedule.IsolateNodes
	Split              = schedule.Split
	Bridge             = schedule.Bridge
	HalfOpen           = schedule.HalfOpen
	SlowLink           = schedule.SlowLink
	Clog               = schedule.Clog
	Kill               = schedule.Kill
	PowerLoss          = schedule.PowerLoss
	Blackout           = schedule.Blackout
	RenameNotDurable   = schedule.RenameNotDurable
	WipedDisk          = schedule.WipedDisk
	BitRot             = schedule.BitRot
	MisdirectedWrite   = schedule.MisdirectedWrite
	Pause              = schedule.Pause
	CleanRestart       = schedule.CleanRestart
	RollingRestart     = schedule.RollingRestart
	RestartStorm       = schedule.RestartStorm
	SlowDisk           = schedule.SlowDisk
	FrozenDisk         = schedule.FrozenDisk
	FailingDisk        = schedule.FailingDisk
	FullDisk           = schedule.FullDisk
	ClockOffset        = schedule.ClockOffset
	ClockDrift         = schedule.ClockDrift
	ClockJump          = schedule.ClockJump
	ClockFreeze        = schedule.ClockFreeze
	Reassign           = schedule.Reassign
	ElectLeader        = schedule.ElectLeader
	AlterConfig        = schedule.AlterConfig
	AddPartitions      = schedule.AddPartitions
	RecreateTopic      = schedule.RecreateTopic
	UpdateFeatures     = schedule.UpdateFeatures
	UnregisterBroker   = schedule.UnregisterBroker
	AddVoter           = schedule.AddVoter
	RemoveVoter        = schedule.RemoveVoter
	MoveLogDir         = schedule.MoveLogDir
	MissingVolume      = schedule.MissingVolume
	SwappedVolumes     = schedule.SwappedVolumes
	DiskStaysFull      = schedule.DiskStaysFull
	DamagedMetadata    = schedule.DamagedMetadata
	UpgradeCluster     = schedule.UpgradeCluster
	CreateWhileStopped = schedule.CreateWhileStopped
	UseNewTopics       = schedule.UseNewTopics
	FewFiles           = schedule.FewFiles
	HangingFollower    = schedule.HangingFollower
	ThrottledReassign  = schedule.ThrottledReassign
	OutageAndDisk      = schedule.OutageAndDisk
	ReplacedDisk       = schedule.ReplacedDisk
	ReplacedMajority   = schedule.ReplacedMajority
	LostMajority       = schedule.LostMajority
	NeedlessRecover    = schedule.NeedlessRecover
	NewAddresses       = schedule.NewAddresses
	GrowQuorum         = schedule.GrowQuorum
	LostPartitionLog   = schedule.LostPartitionLog
	Restore            = schedule.Restore
	Standby            = schedule.Standby
	Resize             = schedule.Resize
	RejectingFirewall  = schedule.RejectingFirewall
	ResettingProxy     = schedule.ResettingProxy
	OverloadedBroker   = schedule.OverloadedBroker
	Rebalance          = schedule.Rebalance
	StoreDown          = schedule.StoreDown
	StoreHangs         = schedule.StoreHangs
	StoreTimesOut      = schedule.StoreTimesOut
	StoreWritesLate    = schedule.StoreWritesLate
	StoreTrickles      = schedule.StoreTrickles
	StoreThrottles     = schedule.StoreThrottles
	StoreCutsBody      = schedule.StoreCutsBody
	StoreFlipsBits     = schedule.StoreFlipsBits
	StoreSlow          = schedule.StoreSlow
	CorruptObjects     = schedule.CorruptObjects
	RemoveObjects      = schedule.RemoveObjects
	ArchiveObjects     = schedule.ArchiveObjects
	StoreUnmounted     = schedule.StoreUnmounted
	EnableTiering      = schedule.EnableTiering
	DisableCopy        = schedule.DisableCopy
	DisableTiering     = schedule.DisableTiering
	AlterRetention     = schedule.AlterRetention
	CorruptSegment     = schedule.CorruptSegment
	HoldMessage        = schedule.HoldMessage
	LoseMessage        = schedule.LoseMessage
	DamagedFile        = schedule.DamagedFile
	ClonedVoter        = schedule.ClonedVoter
	ClonedCluster      = schedule.ClonedCluster
	DropLargeFrames    = schedule.DropLargeFrames
	LossyLink          = schedule.LossyLink
	DelayedLink        = schedule.DelayedLink
)

// Build names the program, with its commit if it was built from one.
func Build() string { return schedule.Build() }

// Canonical is the cluster and its clients of which the benchmarks run a minute.
func Canonical() Options { return schedule.Canonical() }

// PlainOffsets is __consumer_offsets as groups have it that ask for nothing else.
func PlainOffsets() TopicOptions { return schedule.PlainOffsets() }

// PlainTransactions is __transaction_state as producers have it that ask for nothing else.
func PlainTransactions() TransactionOptions { return schedule.PlainTransactions() }

// Draw is the schedule of a seed.
func Draw(seed uint64) *Schedule { return schedule.Draw(seed) }

// DrawFor is the schedule of a seed for another duration of its main phase; 0 keeps the drawn one.
func DrawFor(seed uint64, d time.Duration) *Schedule { return schedule.DrawFor(seed, d) }

// DrawOptions are the cluster and the clients of a seed.
func DrawOptions(seed uint64) Options { return schedule.DrawOptions(seed) }

// DrawFaults are the faults that a seed has with some options.
func DrawFaults(seed uint64, o Options) []Fault { return schedule.DrawFaults(seed, o) }

// ParseSchedule reads the text of a schedule.
func ParseSchedule(text string) (*Schedule, error) {
	s, err := schedule.ParseSchedule(text)
	if err != nil {
		return nil, err
	}
	_, err = judge.ParseWaivers(s.Options.Strict)
	return s, err
}

// IsScheduleLine reports whether a line could be one of a schedule's.
func IsScheduleLine(line string) bool { return schedule.IsScheduleLine(line) }

// Kinds are all kinds of fault.
func Kinds() []Kind { return schedule.Kinds() }

// ParseKind finds a kind by its name.
func ParseKind(s string) (Kind, error) { return schedule.ParseKind(s) }

// ExtraKinds are the names of the kinds of fault that a campaign can ask for, with commas between them.
func ExtraKinds() string { return schedule.ExtraKinds() }

// CheckExtras finds a name that is none of them in such a list.
func CheckExtras(list string) error { return schedule.CheckExtras(list) }

// Places are the names of hosts that a kind of fault can strike.
func Places(k Kind, o *Options) []string { return schedule.Places(k, o) }

// SizeOf is one of the sizes that mean something to a kind of fault.
func SizeOf(k Kind, variant uint64) int64 { return schedule.SizeOf(k, variant) }

// SortFaults puts faults in the order in which they begin.
func SortFaults(faults []Fault) { schedule.SortFaults(faults) }

// OpenLineFile opens a file to which whole lines are appended, and gives take those that it has.
func OpenLineFile(name string, take func(line []byte) error) (*LineFile, error) {
	return schedule.OpenLineFile(name, take)
}
