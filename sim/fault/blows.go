package fault

import (
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// blow is how a kind of fault strikes.
//
// Its method claims the resources that no other fault may touch meanwhile, sets s.did to whether
// anything changed, and sets s.undo to the function that ends the fault. A fault with several steps
// of an operator is a method of procedure, wrapped in asProcedure. Other faults leave the nodes
// that it has stopped alone.
type blow struct {
	begin begin
	watch func(c *Chaos, s *Strike, n *cluster.Node, now scheduler.Instant) // judges now and then while the fault lasts; may be nil
}

// begin strikes at a node. It claims what no other fault may touch meanwhile, and sets how the
// fault ends and whether it changed anything. n is nil if the target is a client, or if there is
// none.
type begin func(c *Chaos, s *Strike, n *cluster.Node)

// blows are a row for each kind of fault. The kind's other row, in sim/schedule, says what it does.
var blows = [schedule.NumKinds]blow{
	schedule.Delay:        {begin: slowed(toAndFromAll, delayed)},
	schedule.Reset:        {begin: (*Chaos).reset},
	schedule.PartitionOne: {begin: cut(toPeer)},
	schedule.PartitionTwo: {begin: cut(toAndFromPeer)},
	schedule.Isolate:      {begin: cut(toAndFromAll)},
	schedule.IsolateNodes: {begin: cut(toAndFromNodes)},
	schedule.Split:        {begin: cut(acrossSplit)},
	schedule.Bridge:       {begin: cut(acrossBridge)},
	schedule.HalfOpen:     {begin: (*Chaos).halfOpen},
	schedule.SlowLink:     {begin: slowed(toAndFromPeer, narrow)},
	schedule.Clog:         {begin: slowed(toPeer, clogged)},

	schedule.DropLargeFrames: {begin: slowed(toPeer, smallFramesOnly)},
	schedule.LossyLink:       {begin: slowed(toAndFromPeer, lossy)},
	schedule.DelayedLink:     {begin: slowed(toAndFromPeer, delayed)},

	schedule.HoldMessage: {begin: (*Chaos).takeCaught},
	schedule.LoseMessage: {begin: (*Chaos).takeCaught},

	schedule.RejectingFirewall: {begin: (*Chaos).rejectConnections},
	schedule.ResettingProxy:    {begin: (*Chaos).resetRepeatedly},
	schedule.OverloadedBroker:  {begin: (*Chaos).overload},

	schedule.Kill:             {begin: deadly((*Chaos).kill)},
	schedule.PowerLoss:        {begin: deadly((*Chaos).losePower)},
	schedule.Blackout:         {begin: (*Chaos).blackout},
	schedule.RenameNotDurable: {begin: deadly((*Chaos).loseNames)},
	schedule.WipedDisk:        {begin: deadly((*Chaos).loseDisk)},
	schedule.BitRot:           {begin: deadly((*Chaos).loseRecords)},
	schedule.MisdirectedWrite: {begin: deadly((*Chaos).loseRecords)},
	schedule.Pause:            {begin: (*Chaos).pause},
	schedule.CleanRestart:     {begin: (*Chaos).restartCleanly},
	schedule.RollingRestart:   {begin: (*Chaos).roll},
	schedule.RestartStorm:     {begin: deadly((*Chaos).storm)},
	schedule.UnregisterBroker: {begin: (*Chaos).unregister},

	schedule.SlowDisk:       {begin: (*Chaos).slowDisk},
	schedule.FrozenDisk:     {begin: (*Chaos).freezeDisk},
	schedule.FailingDisk:    {begin: (*Chaos).breakDisk},
	schedule.CorruptSegment: {begin: (*Chaos).corruptSegment},
	schedule.FullDisk:       {begin: (*Chaos).fillDisk},

	schedule.ClockOffset: {begin: wrongClock((*Chaos).offsetClock)},
	schedule.ClockDrift:  {begin: wrongClock((*Chaos).driftClock)},
	schedule.ClockJump:   {begin: wrongClock((*Chaos).jumpClock)},
	schedule.ClockFreeze: {begin: wrongClock((*Chaos).freezeClock)},

	schedule.Resize:         {begin: ofPartition((*Chaos).resize)},
	schedule.Rebalance:      {begin: ofPartition((*Chaos).rebalance)},
	schedule.Reassign:       {begin: ofPartition((*Chaos).reassign)},
	schedule.ElectLeader:    {begin: ofPartition((*Chaos).electLeader)},
	schedule.AlterConfig:    {begin: ofPartition((*Chaos).alterConfig)},
	schedule.AddPartitions:  {begin: ofPartition((*Chaos).addPartitions)},
	schedule.RecreateTopic:  {begin: (*Chaos).recreate},
	schedule.UpdateFeatures: {begin: (*Chaos).updateFeatures},
	schedule.ClonedVoter:    {begin: (*Chaos).cloneVoter},
	schedule.AddVoter:       {begin: ofVoters((*Chaos).addVoter)},
	schedule.RemoveVoter:    {begin: ofVoters((*Chaos).removeVoter)},
	schedule.MoveLogDir:     {begin: ofPartition((*Chaos).moveLogDir)},

	schedule.MissingVolume:      {begin: (*Chaos).loseVolume},
	schedule.SwappedVolumes:     {begin: (*Chaos).swapVolumes},
	schedule.DiskStaysFull:      {begin: (*Chaos).cram, watch: (*Chaos).watchCrammed},
	schedule.DamagedMetadata:    {begin: (*Chaos).damageMetadata, watch: (*Chaos).watchLogs},
	schedule.UpgradeCluster:     {begin: (*Chaos).upgradeCluster},
	schedule.CreateWhileStopped: {begin: (*Chaos).createWithout},
	schedule.UseNewTopics:       {begin: (*Chaos).useNewTopics},
	schedule.FewFiles:           {begin: (*Chaos).limitFiles},
	schedule.HangingFollower:    {begin: (*Chaos).hang},
	schedule.ThrottledReassign:  {begin: ofPartition((*Chaos).reassignThrottled)},

	schedule.OutageAndDisk:    {begin: asProcedure((*procedure).outageAndDisk)},
	schedule.ReplacedDisk:     {begin: asProcedure((*procedure).replaceDisk)},
	schedule.ReplacedMajority: {begin: asProcedure((*procedure).replaceMajority)},
	schedule.LostMajority:     {begin: asProcedure((*procedure).loseMajority)},
	schedule.NeedlessRecover:  {begin: asProcedure((*procedure).recoverNeedlessly)},
	schedule.NewAddresses:     {begin: asProcedure((*procedure).changeAddresses)},
	schedule.GrowQuorum:       {begin: asProcedure((*procedure).growQuorum)},

	schedule.LostPartitionLog: {begin: asProcedure((*procedure).loseLog)},
	schedule.DamagedFile:      {begin: asProcedure((*procedure).damageFile)},
	schedule.Restore:          {begin: (*Chaos).backUp},
	schedule.Standby:          {begin: (*Chaos).follow},

	schedule.StoreDown:       {begin: (*Chaos).takeStoreDown},
	schedule.StoreHangs:      {begin: someCalls(simstore.Hang)},
	schedule.StoreTimesOut:   {begin: someCalls(simstore.LoseResponse)},
	schedule.StoreWritesLate: {begin: someCalls(simstore.LandLate)},
	schedule.StoreTrickles:   {begin: (*Chaos).trickleStore},
	schedule.StoreThrottles:  {begin: someCalls(simstore.Unavailable)},
	schedule.StoreCutsBody:   {begin: someCalls(simstore.CutBody)},
	schedule.StoreFlipsBits:  {begin: someCalls(simstore.FlipBit)},
	schedule.CorruptObjects:  {begin: spoilObjects(simstore.Corrupt)},
	schedule.RemoveObjects:   {begin: spoilObjects(simstore.Removed)},
	schedule.ArchiveObjects:  {begin: spoilObjects(simstore.Archived)},
	schedule.StoreUnmounted:  {begin: (*Chaos).unmountStore},
	schedule.ClonedCluster:   {begin: (*Chaos).cloneCluster},
	schedule.StoreSlow:       {begin: (*Chaos).slowStore},
	schedule.EnableTiering:   {begin: ofPartition((*Chaos).enableTiering)},
	schedule.DisableCopy:     {begin: ofPartition((*Chaos).disableCopy)},
	schedule.DisableTiering:  {begin: ofPartition((*Chaos).disableTiering)},
	schedule.AlterRetention:  {begin: ofPartition((*Chaos).alterRetention)},
}
