package schedule

import "time"

// The stories in this file precede a procedure of disaster recovery with the faults that make it
// hard.

// survivorMissesAnElection takes two voters' disks when the third has missed their last epoch. Only
// brokers have its records then.
func (w *smallWorld) survivorMissesAnElection(loss Kind, sizes ...int64) {
	const away = 3 * time.Second
	c, at := &w.o.Cluster, w.drawStart()/2
	c.Combined, w.o.For = false, 8*time.Second
	if loss == LostMajority && c.SnapshotBytes <= 1<<10 {
		c.Admin.Configs = 50 * time.Millisecond // the survivor has configs that newer snapshots lack
	}
	survivor := NodeName(pick(w.Rand, VoterIDs(c)...))
	w.stage(
		Fault{Kind: Kill, Target: survivor, At: at, For: away + time.Millisecond},
		Fault{Kind: CleanRestart, Target: RoleController, At: at + away/10, For: away / 30},
		Fault{Kind: AddPartitions, Size: 1, Target: w.leader(), At: at + away*2/3, For: away / 4},
		Fault{Kind: loss, Size: pick(w.Rand, sizes...), Target: survivor, At: at + away, For: away})
}

// recoveryForgetsAReplica loses a reassignment: the surviving voter has missed it, and the brokers
// have not fsynced it. The new replica has fsynced its records.
func (w *smallWorld) recoveryForgetsAReplica() {
	const away = 3 * time.Second
	c, t, at := &w.o.Cluster, w.topic(), w.drawStart()/2
	c.Combined, c.SnapshotBytes, t.RF, t.FlushMessages = false, 20<<20, 2, 1
	w.o.For, w.o.Unbounded, w.o.Buggify = 8*time.Second, true, nil
	survivor := NodeName(pick(w.Rand, VoterIDs(c)...))
	w.stage(
		Fault{Kind: Kill, Target: survivor, At: at, For: away + time.Millisecond},
		Fault{Kind: Reassign, Target: w.leader(), At: at + away/10, For: away * 2 / 3},
		Fault{Kind: Blackout, Size: 1, Target: "n1", At: at + away - time.Millisecond, For: away / 100},
		Fault{Kind: LostMajority, Target: survivor, At: at + away, For: away})
}

// survivorMeetsNewCluster formats two voters as a new cluster. The third was the leader, so it
// causes an election when it returns. Its log begins at a snapshot, which it can offer the others.
func (w *smallWorld) survivorMeetsNewCluster() {
	c := &w.o.Cluster
	c.Combined, c.SnapshotBytes, c.SegmentBytes = true, 1<<10, 2<<10
	c.Admin.Configs, c.RetentionCheck = 50*time.Millisecond, 500*time.Millisecond
	w.stage(Fault{
		Kind: ReplacedMajority, Size: FormattedAsNewCluster, Target: RoleController,
		At: 2*time.Second + w.drawStart(), For: 3 * time.Second,
	})
}

// singleNodeGrows adds two containers to a cluster of one node.
func (w *smallWorld) singleNodeGrows() {
	c, t := &w.o.Cluster, w.topic()
	c.Combined, t.RF, t.MinISR = true, 1, 1
	w.stage(Fault{
		Kind: GrowQuorum, Size: GrowsByContainers, Target: NodeName(VoterIDs(c)[0]),
		At: w.drawStart(), For: 3 * time.Second,
	})
}

// observersLagWhenQuorumGrows makes voters of brokers that lack the only voter's last commits.
func (w *smallWorld) observersLagWhenQuorumGrows() {
	c, at := &w.o.Cluster, w.drawStart()/2
	c.Combined = true
	voter, away := NodeName(VoterIDs(c)[0]), c.Session+time.Second/2
	w.stage(
		Fault{Kind: IsolateNodes, Target: voter, At: at, For: away},
		Fault{Kind: GrowQuorum, Target: voter, At: at + away - time.Millisecond, For: 4 * time.Second})
}

func (w *smallWorld) onlyVoterIsDamaged() {
	w.o.Cluster.Voters, w.o.Cluster.SnapshotBytes = 1, 20<<20
	w.stage(Fault{
		Kind: DamagedMetadata, Size: FlippedInLog, Target: RoleController, At: w.drawStart(),
		For: 2 * time.Second,
	})
}

func (w *smallWorld) onlyReplicaMissesItsVolume() {
	c, t := &w.o.Cluster, w.topic()
	c.Combined, t.RF, t.MinISR = false, 1, 1
	w.stage(Fault{Kind: MissingVolume, Target: w.leader(), At: w.drawStart(), For: 3 * time.Second})
}
